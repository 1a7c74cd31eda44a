// A fixture for mutation testing, in which mutating a condition can abort the process.

export function increment(count: number): number {
  if (count > 3) return 0;
  if (count === 2) process.abort();
  return count + 1;
}
