// The types of the POST /check response, as the browser page reads it. They duplicate cloudinit's
// types, because importing those would pull Node's types into the browser code.

export type Severity = 'error' | 'warning' | 'info';

export type ResponseFinding = {
  readonly severity: Severity;
  /** 1-based. 0 refers to the whole text. */
  readonly line: number;
  readonly column: number;
  /** The column after the last character of the offending text. */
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
  /** The cloud-config line that causes the step. Null if the step does not come from a specific line. */
  readonly line: number | null;
  readonly settings?: readonly { readonly name: string; readonly value: string }[];
};

export type CheckResponse = {
  /** The steps that a node would perform. Empty if the text is not a cloud-config. */
  readonly plan: readonly PlannedStep[];
  readonly files: readonly { readonly findings: readonly ResponseFinding[] }[];
};
