# failures.awk - the log of a step without the lines that report progress and passed tests.

/^\[[0-9]+\/[0-9]+\] / || /^-- / { next }                                   # ninja, cmake
/^ +Start +[0-9]+: / || /^ *[0-9]+\/[0-9]+ Test +#.* Passed / { next }      # ctest
/ \.\.\. ok$/ || /^Ran [0-9]+ tests? in / || /^OK( \(|$)/ || / s of CPU$/ || /^-*$/ { next } # unittest
/^test_[A-Za-z0-9_]+ \([A-Za-z0-9_.]+\)$/ { next }                          # its verdict follows the docstring
/^ok( |$)/ { next }
{ print }
