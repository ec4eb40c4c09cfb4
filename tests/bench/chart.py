# SPDX-License-Identifier: Apache-2.0
"""A bar chart as SVG."""
from html import escape

COLOURS = {"bridge": "#1f6feb", "against": "#9ec5fe", "relay": "#8c959f", "TCP": "#8c959f", "uncompressed": "#6ea8fe", "NATS": "#d97706"}
WIDTH, LEFT, RIGHT, TOP, BAR, GAP = 640, 170, 50, 58, 18, 14


def bars(title, groups, legend="connections x open calls on each"):
    """`groups` is {shape: {subject: value}}."""
    scale = (WIDTH - LEFT - RIGHT) / max(max(values.values()) for values in groups.values())
    parts, y = [], TOP
    for shape, values in groups.items():
        parts.append(f'<text x="12" y="{y + 12}" font-weight="bold">{escape(shape)}</text>')
        for name, value in values.items():
            parts += [f'<text x="{LEFT - 6}" y="{y + 12}" text-anchor="end">{escape(name)}</text>',
                      f'<rect x="{LEFT}" y="{y}" width="{value * scale:.0f}" height="{BAR - 3}" fill="{COLOURS[name.split()[0].rstrip(",")]}"/>',
                      f'<text x="{LEFT + value * scale + 6:.0f}" y="{y + 12}">{value:.2f}</text>']
            y += BAR
        y += GAP
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{y}" font-family="sans-serif" font-size="12">',
        f"<title>{escape(title)}</title>", '<rect width="100%" height="100%" fill="#fff"/>',
        f'<text x="12" y="24" font-size="15" font-weight="bold">{escape(title)}</text>',
        f'<text x="12" y="42">{escape(legend)}; longer is better</text>', *parts, "</svg>\n"])
