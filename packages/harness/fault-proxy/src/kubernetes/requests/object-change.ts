// The changes that a run made to an API server's objects.

export type ObjectChange = {
  /** The wall-clock time of the change, in milliseconds. */
  readonly at: number;
  readonly type: 'created' | 'changed' | 'deleted';
  /**
   * Set if `object` has been reduced to the fields that identify it. It gives the reason, worded as part of a
   * message to the user.
   */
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
