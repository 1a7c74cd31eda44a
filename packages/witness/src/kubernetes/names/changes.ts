// What a run did to the objects of an API server.

export type ObjectChange = {
  /** Wall time in milliseconds. */
  readonly at: number;
  readonly type: 'created' | 'changed' | 'deleted';
  /** As the server stores it, in JSON; for `deleted`, as it was last. */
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
