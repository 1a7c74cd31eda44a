// Formats times as systemd does. (systemd.time(7))

/** Formats a time like `Sun 2026-12-20 11:36:48 UTC`. */
export function timeStamp(time: number): string {
  const date = new Date(time);
  const [weekday = '', , day = '', year = '', clock = ''] = date.toString().split(' ');
  const month = String(date.getMonth() + 1).padStart(2, '0');
  const names = date.toLocaleDateString('en-GB', { timeZoneName: 'short' });
  return `${weekday} ${year}-${month}-${day} ${clock} ${names.split(' ').at(-1) ?? ''}`;
}

const second = 1000;
const minute = 60 * second;
const hour = 60 * minute;
const day = 24 * hour;

/** For example, `637ms ago`, `1min 5s ago` or `2 days ago`. */
export function ago(ms: number): string {
  return `${roughly(ms)} ago`;
}

/** For example, `10h left`. */
export function left(ms: number): string {
  return `${roughly(ms)} left`;
}

function roughly(ms: number): string {
  const whole = (unit: number, within = Infinity): number => Math.floor((ms % within) / unit);
  if (ms >= 2 * day) return `${whole(day)} days`;
  if (ms >= day) return `1 day ${whole(hour, day)}h`;
  if (ms >= 5 * hour) return `${whole(hour)}h`;
  if (ms >= hour) return `${whole(hour)}h ${whole(minute, hour)}min`;
  if (ms >= 5 * minute) return `${whole(minute)}min`;
  if (ms >= minute) return `${whole(minute)}min ${whole(second, minute)}s`;
  return ms >= second ? `${whole(second)}s` : `${Math.max(0, Math.floor(ms))}ms`;
}
