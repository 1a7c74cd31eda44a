// The changes that a run made to an API server's objects.

export type ObjectChange = {
  /** Wall-clock time in milliseconds. */
  readonly at: number;
  readonly type: 'created' | 'changed' | 'deleted';
  /** If set, `object` has only the fields that identify it. The text says why, as a clause for the user. */
  readonly omissionReason?: string;
  /** The object as the server stores it in JSON. For `deleted`, its last state. */
  readonly object: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: {
      readonly name: string;
      readonly namespace?: string;
      readonly generateName?: string;
      readonly uid?: string;
    };
  };
};
