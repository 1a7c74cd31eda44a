// The type that describes a validation rule.

export type Severity = 'error' | 'warning' | 'info';

export type Rule = {
  readonly severity: Severity;
  /**
   * Whether a boot reports this rule's findings. True if the node will differ from what the file
   * says and nothing else would report that. A boot already has its own reports on etcd cluster
   * formation and on failed units. The other rules are only reported when a file is checked.
   */
  readonly isToldAtBoot: boolean;
  readonly title: string;
  /** One sentence: what to do, or what happens otherwise. */
  readonly help: string;
};
