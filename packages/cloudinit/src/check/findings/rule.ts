// The type that describes a validation rule.

export type Severity = 'error' | 'warning' | 'info';

export type Rule = {
  readonly severity: Severity;
  /**
   * Whether this rule's findings are also reported when a node boots. They are always reported when
   * a file is checked. True if the problem would otherwise go unnoticed on the node. False for
   * failed units and etcd bootstrap problems, which a boot reports in other ways.
   */
  readonly isToldAtBoot: boolean;
  readonly title: string;
  /** A short explanation of how to fix the problem, or of its effect. */
  readonly help: string;
};
