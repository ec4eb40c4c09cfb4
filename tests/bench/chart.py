# SPDX-License-Identifier: Apache-2.0
"""Charts as SVG."""
import math
from html import escape

COLOURS = {"bridge": "#1f6feb", "against": "#9ec5fe", "relay": "#8c959f", "TCP": "#8c959f", "uncompressed": "#6ea8fe", "NATS": "#d97706"}
WIDTH, LEFT, RIGHT, TOP, BAR, GAP = 640, 170, 50, 58, 18, 14


def page(title: str, legend: str, height: int, parts: list[str]) -> str:
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" font-family="sans-serif" font-size="12">',
        f"<title>{escape(title)}</title>", '<rect width="100%" height="100%" fill="#fff"/>',
        f'<text x="12" y="24" font-size="15" font-weight="bold">{escape(title)}</text>',
        f'<text x="12" y="42">{escape(legend)}</text>', *parts, "</svg>\n"])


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
    return page(title, f"{legend}; longer is better", y, parts)


def lines(title: str, legend: str, sizes: list[int], series: dict[str, list[float]]) -> str:
    """Milliseconds against bytes, both on a logarithmic scale. The series "limit" is dashed."""
    height, left, right, bottom = 360, 56, 110, 40
    low, high = min(map(min, series.values())) * 0.95, max(map(max, series.values())) * 1.05

    def x(size: int) -> float:
        return left + math.log(size / sizes[0]) / math.log(sizes[-1] / sizes[0]) * (WIDTH - left - right)

    def y(ms: float) -> float:
        return height - bottom - math.log(ms / low) / math.log(high / low) * (height - bottom - TOP)

    parts = [f'<text x="{x(size):.0f}" y="{height - bottom + 20}" text-anchor="middle">'
             f'{f"{size / 1e6:g} MB" if size >= 1e6 else f"{size / 1e3:g} kB"}</text>' for size in sizes]
    for ms in (it for it in (80, 100, 150, 200, 300, 500, 1000, 2000) if low <= it <= high):
        parts += [f'<path d="M{left} {y(ms):.0f}H{WIDTH - right}" stroke="#e5e7eb"/>',
                  f'<text x="{left - 6}" y="{y(ms) + 4:.0f}" text-anchor="end">{ms} ms</text>']
    for row, (name, values) in enumerate(sorted(series.items(), key=lambda it: -it[1][-1])):
        colour = COLOURS.get(name.split()[0].rstrip(","), "#000")
        points = " ".join(f"{x(size):.0f},{y(ms):.0f}" for size, ms in zip(sizes, values))
        dashes = ' stroke-dasharray="4 4"' if name == "limit" else ""
        parts += [f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2"{dashes}/>',
                  f'<text x="{WIDTH - right + 10}" y="{TOP + 12 + row * BAR}" fill="{colour}">{escape(name)}</text>']
    return page(title, legend, height, parts)
