// The progress events of a long-running operation.

export type Step =
  | {
      readonly kind: 'step';
      readonly name: string;
      readonly state: 'started';
      /** Such as "12 of 50". An event that has it updates the step that has already started. */
      readonly progress?: string;
    }
  | {
      readonly kind: 'step';
      readonly name: string;
      readonly state: 'done';
      readonly ms: number;
      readonly text: string;
    };
