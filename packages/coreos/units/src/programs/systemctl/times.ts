// Formats times as systemd does. (systemd.time(7))

/** Formats a time like `Sun 2026-12-20 11:36:48 UTC`. */
export function formatTimestamp(time: number): string {
  const date = new Date(time);
  const [weekday = '', , day = '', year = '', clock = ''] = date.toString().split(' ');
  const month = String(date.getMonth() + 1).padStart(2, '0');
  const localized = date.toLocaleDateString('en-GB', { timeZoneName: 'short' });
  return `${weekday} ${year}-${month}-${day} ${clock} ${localized.split(' ').at(-1) ?? ''}`;
}

const second = 1000;
const minute = 60 * second;
const hour = 60 * minute;
const day = 24 * hour;

/** Formats an elapsed time, such as `637ms ago`, `1min 5s ago` or `2 days ago`. */
export function formatTimeAgo(ms: number): string {
  return `${formatDuration(ms)} ago`;
}

/** Formats a remaining time, such as `10h left`. */
export function formatTimeLeft(ms: number): string {
  return `${formatDuration(ms)} left`;
}

function formatDuration(ms: number): string {
  const count = (unit: number, modulus = Infinity): number => Math.floor((ms % modulus) / unit);
  if (ms >= 2 * day) return `${count(day)} days`;
  if (ms >= day) return `1 day ${count(hour, day)}h`;
  if (ms >= 5 * hour) return `${count(hour)}h`;
  if (ms >= hour) return `${count(hour)}h ${count(minute, hour)}min`;
  if (ms >= 5 * minute) return `${count(minute)}min`;
  if (ms >= minute) return `${count(minute)}min ${count(second, minute)}s`;
  return ms >= second ? `${count(second)}s` : `${Math.max(0, Math.floor(ms))}ms`;
}
