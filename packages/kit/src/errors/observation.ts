// Evidence that a verdict depends on. It is a union rather than an optional value, so that a checker
// cannot mistake evidence that could not be collected for an empty result.

export type Observation<T> = { readonly kind: 'present'; readonly value: T } | MissingObservation;

export type MissingObservation = {
  readonly kind: 'missing';
  /** Why there is no value, as a clause for the user, such as "etcd did not respond within 5 s". */
  readonly reason: string;
  /** Whether only the timing of this attempt is to blame, so that another attempt may get the evidence. */
  readonly isTransient?: boolean;
};

export function observed<T>(value: T): Observation<T> {
  return { kind: 'present', value };
}

export function notObserved(reason: string): MissingObservation {
  return { kind: 'missing', reason };
}
