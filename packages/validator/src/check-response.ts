// The response of POST /check, as the browser page reads it. These types are declared here because
// importing cloudinit's would pull in Node's types.

export type Severity = 'error' | 'warning' | 'info';

export type ResponseFinding = {
  readonly severity: Severity;
  /** 1-based. 0 refers to the whole text. */
  readonly line: number;
  readonly column: number;
  /** The column after the last character. */
  readonly endColumn?: number;
  readonly message: string;
  /** A suggested fix. Any lines after the first are text to paste. */
  readonly hint?: string;
};

/** One step of a node's plan, as `corral cloud-config plan` describes it. */
export type PlannedStep = {
  readonly kind: string;
  /** The description of the step, such as "writes /etc/motd". */
  readonly words: string;
  /** The line in the cloud-config. Null for steps that every node gets. */
  readonly line: number | null;
  readonly settings?: readonly { readonly name: string; readonly value: string }[];
};

export type CheckResponse = {
  /** Empty if the text is not a cloud-config. */
  readonly plan: readonly PlannedStep[];
  readonly files: readonly { readonly findings: readonly ResponseFinding[] }[];
};
