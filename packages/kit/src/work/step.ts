// The progress events of a long-running operation.

export type Step =
  | {
      readonly kind: 'step';
      readonly name: string;
      readonly state: 'started';
      /** Such as "12 of 50", or what the step waits for. An event that has it updates the step that has already started. */
      readonly progress?: string;
    }
  | {
      readonly kind: 'step';
      readonly name: string;
      readonly state: 'done';
      readonly ms: number;
      readonly text: string;
      /** `failed` if the step has found a failure, and `inconclusive` if it proves nothing. Absent after a success. */
      readonly outcome?: 'failed' | 'inconclusive';
    };
