// The JSON report of a check, for other programs. Fields may be added, but never changed or removed.
import type { CheckResult } from './check.js';
import type { Severity } from './findings/rule.js';
import type { RuleId } from './findings/rules.js';

export type CheckedFile = { readonly file: string; readonly check: CheckResult };

export type CheckReport = {
  readonly schema: 1;
  readonly valid: boolean;
  readonly files: readonly {
    readonly file: string;
    readonly kind: CheckResult['kind'];
    readonly valid: boolean;
    readonly findings: readonly ReportedFinding[];
  }[];
};

export type ReportedFinding = {
  readonly severity: Severity;
  readonly rule: RuleId;
  /** Lines and columns are 1-based. `endColumn` is exclusive. */
  readonly line: number;
  readonly column: number;
  readonly endColumn?: number;
  readonly message: string;
  readonly hint?: string;
};

export function buildCheckReport(files: readonly CheckedFile[]): CheckReport {
  return {
    schema: 1,
    valid: files.every(({ check }) => check.isValid),
    files: files.map(({ file, check }) => ({
      file,
      kind: check.kind,
      valid: check.isValid,
      findings: check.findings.map(
        ({ severity, rule, line, column, endColumn, message, hint }) => ({
          severity,
          rule,
          line,
          column,
          ...(endColumn === undefined ? {} : { endColumn }),
          message,
          ...(hint === undefined ? {} : { hint }),
        }),
      ),
    })),
  };
}
