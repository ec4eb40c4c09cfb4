// format.js - numbers and times for people.

/** @param {number | null | undefined} seconds */
export function duration(seconds) {
  if (seconds === null || seconds === undefined) {
    return "–";
  }
  if (seconds < 0.9995) {
    return `${seconds < 0.0995 ? (seconds * 1000).toPrecision(2) : Math.round(seconds * 1000)} ms`;
  }
  const whole = Math.round(seconds);
  if (whole < 60) {
    return `${seconds < 9.95 ? seconds.toFixed(1) : whole} s`;
  }
  const minutes = Math.floor(whole / 60);
  const hours = Math.floor(minutes / 60);
  const days = Math.floor(hours / 24);
  return minutes < 60 ? `${minutes} min${whole % 60 === 0 ? "" : ` ${whole % 60} s`}` : hours < 48 ? `${hours} h ${minutes % 60} min` : `${days} d ${hours % 24} h`;
}

/** @param {number | null | undefined} share 0 to 1; never rounded up to 100 */
export function percent(share) {
  if (share === null || share === undefined) {
    return "–";
  }
  const scale = share > 0.99 || share < 0.01 ? 100 : 10;
  return `${Math.floor(share * 100 * scale + 1e-6) / scale} %`;
}

/** @param {number | null | undefined} value */
export function count(value) {
  return value === null || value === undefined ? "–" : value.toLocaleString("en-US").replaceAll(",", "\u202f");
}

/** @param {string | null | undefined} at as the interface writes it; days before today are named */
export function time(at) {
  if (!at) {
    return "–";
  }
  const day = at.slice(0, 10);
  const clock = at.slice(11, 19);
  return day === new Date().toISOString().slice(0, 10) ? clock : `${day} ${clock}`;
}

/** @param {number} amount @param {string} one @param {string} many */
export function some(amount, one, many = `${one}s`) {
  return `${count(amount)} ${amount === 1 ? one : many}`;
}

/** @param {number} value a second */
export const rate = (value) => `${value < 100 ? Number(value.toPrecision(2)) : count(Math.round(value))}/s`;

/** @param {number} bytes a second */
export function bitRate(bytes) {
  const [size, unit] = bytes >= 125e6 ? [125e6, "Gbit/s"] : bytes >= 125e3 ? [125e3, "Mbit/s"] : [125, "kbit/s"];
  return `${Number((bytes / size).toPrecision(3))} ${unit}`;
}
