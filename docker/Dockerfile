# One image with mpreg-bridge, mpreg-node and mpregctl.
#
#   docker build -f docker/Dockerfile -t mpreg-bridge .
#   docker run mpreg-bridge --version                                      options go to mpreg-bridge
#
# docs/tasks/installation.md shows how to run a bridge or a node.
# BASE is any Debian 12; EXTRA_PACKAGES is what the functions of a node need, such as python3.
ARG BASE=debian:12-slim

FROM ${BASE} AS build
ENV DEBIAN_FRONTEND=noninteractive
WORKDIR /source
COPY script/bootstrap script/bootstrap
RUN script/bootstrap && apt-get install -y --no-install-recommends ca-certificates
# Debian 12 has neither GCC 16 nor CMake 4.4.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY script/toolchain script/toolchain
RUN script/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
COPY CMakeLists.txt CMakePresets.json LICENSE ./
COPY cmake cmake
COPY deploy deploy
COPY docs docs
COPY policies policies
COPY src src
COPY tests/bench/training tests/bench/training
COPY tests/support tests/support
COPY tools/layers.txt tools/render_api.py tools/
# The compile commands are those of the Debian packages; tests/package/image_build.py checks that.
RUN cmake --preset release -DMPREG_PROFILE=ON -DBUILD_TESTING=OFF \
    && cmake --build --preset release -j "$(nproc)" \
    && DESTDIR=/image cmake --install build --prefix /usr/local --strip
# Without the units, mpregctl looks only in /etc/mpreg.
RUN rm -r /image/usr/local/lib/systemd

FROM ${BASE}
ARG EXTRA_PACKAGES=""
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        ca-certificates curl libcurl4 libjansson4 libssl3 libuv1 libwebsockets17 libyaml-0-2 libzstd1 \
        libsqlite3-0 openssl ${EXTRA_PACKAGES} \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --home-dir /var/lib/mpreg --create-home --shell /usr/sbin/nologin mpreg \
    && cd /var/lib/mpreg && mkdir -p /etc/mpreg authority state tls tls-us tls-eu \
    && chown mpreg:mpreg authority state tls tls-us tls-eu
COPY --from=build /image/ /
COPY docker/entrypoint docker/healthcheck /usr/local/lib/mpreg/

# A release passes the commit as REVISION, and the repository's address as SOURCE.
ARG BASE
ARG VERSION=0.9.0
ARG REVISION=""
ARG SOURCE=""
LABEL org.opencontainers.image.title="mpreg-bridge" \
      org.opencontainers.image.description="A gateway that shares selected functions between isolated MPREG clusters" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.base.name="${BASE}" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.source="${SOURCE}"

# By number, so that Kubernetes can verify runAsNonRoot.
USER 10001:10001
WORKDIR /var/lib/mpreg
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=5s --retries=3 CMD ["/usr/local/lib/mpreg/healthcheck"]
ENTRYPOINT ["/usr/local/lib/mpreg/entrypoint"]
CMD ["mpreg-bridge", "--config", "/etc/mpreg/bridge.yaml"]
