// Formats times and durations for display. Pure.
export const second = 1_000;
export const minute = 60 * second;
export const hour = 60 * minute;
export const day = 24 * hour;

/** Formats a local time with the precision that `step` needs: "14:05", "14:05:10" or "14:05:10.250". */
export function clockTime(at: number, step = second): string {
  const time = new Date(at);
  const two = (value: number): string => String(value).padStart(2, '0');
  if (step >= day) return time.toLocaleDateString('en', { month: 'short', day: 'numeric' });
  const hours = `${two(time.getHours())}:${two(time.getMinutes())}`;
  if (step >= minute) return hours;
  const seconds = `${hours}:${two(time.getSeconds())}`;
  return step >= second ? seconds : `${seconds}.${String(time.getMilliseconds()).padStart(3, '0')}`;
}

/** Formats a time of day, preceded by the date if it is not today. */
export function momentText(at: number, now: number): string {
  const isToday = new Date(at).toDateString() === new Date(now).toDateString();
  return `${isToday ? '' : `${clockTime(at, day)}, `}${clockTime(at)}`;
}

/** Formats a duration such as "33 ms", "1.4 s", "2 min 5 s", "3 h 20 min" or "5 d 3 h". */
export function duration(ms: number): string {
  if (ms < second) return `${Math.round(ms)} ms`;
  if (ms < minute) return `${Number((ms / second).toFixed(1))} s`;
  const whole = Math.round(ms / second) * second;
  const [long, word, short, shortWord] =
    whole >= day
      ? ([day, 'd', hour, 'h'] as const)
      : whole >= hour
        ? ([hour, 'h', minute, 'min'] as const)
        : ([minute, 'min', second, 's'] as const);
  const rest = Math.floor((whole % long) / short);
  return `${Math.floor(whole / long)} ${word}${rest === 0 ? '' : ` ${rest} ${shortWord}`}`;
}

/** Formats the time until `deadline`, rounded up to whole seconds so that it counts down evenly. */
export function restOf(endsAt: number, now: number): string {
  const seconds = Math.ceil((endsAt - now) / second);
  return seconds <= 0 ? '0 s' : duration(seconds * second);
}
