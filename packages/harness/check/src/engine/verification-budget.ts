// Decides after which rounds the whole history is verified. Doing that after every round of a long run would
// take quadratic time, so a long history must first grow by a fixed factor.

/** A history of up to this many requests is always verified. */
export const shortHistoryMax = 20_000;
const growthFactor = 1.2;

export function isVerificationDue(size: number, lastVerifiedSize: number): boolean {
  return size <= shortHistoryMax || size >= lastVerifiedSize * growthFactor;
}
