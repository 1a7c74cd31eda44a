// The progress events of a long-running operation.

export type Step =
  | { readonly kind: 'step'; readonly name: string; readonly state: 'started' }
  | {
      readonly kind: 'step';
      readonly name: string;
      readonly state: 'done';
      readonly ms: number;
      readonly text: string;
    };
