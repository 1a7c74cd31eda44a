// The type that describes a validation rule.

export type Severity = 'error' | 'warning' | 'info';

export type Rule = {
  readonly severity: Severity;
  /**
   * Whether this rule's findings are reported when a node boots, and not only when a file is
   * checked. True if the node would otherwise silently differ from what the file says. Problems
   * with etcd cluster formation and failed units do not qualify, because a boot reports them in
   * other ways.
   */
  readonly isToldAtBoot: boolean;
  readonly title: string;
  /** One sentence: what to do, or what happens otherwise. */
  readonly help: string;
};
