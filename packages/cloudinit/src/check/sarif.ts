// Formats the findings of a check as SARIF 2.1.0, which code hosting sites display inline in a diff.
import { posix } from 'node:path';
import type { Finding } from './findings/findings.js';
import type { Severity } from './findings/rule.js';
import type { CheckedFile } from './report.js';
import { rules } from './findings/rules.js';

type SarifText = { readonly text: string };
type Level = 'error' | 'warning' | 'note';

export type SarifReport = {
  readonly $schema: string;
  readonly version: '2.1.0';
  readonly runs: readonly [
    {
      readonly tool: {
        readonly driver: {
          readonly name: string;
          readonly semanticVersion: string;
          readonly rules: readonly {
            readonly id: string;
            readonly shortDescription: SarifText;
            readonly fullDescription: SarifText;
            readonly help: SarifText;
            readonly defaultConfiguration: { readonly level: Level };
          }[];
        };
      };
      readonly columnKind: 'utf16CodeUnits';
      readonly results: readonly SarifResult[];
    },
  ];
};

type SarifResult = {
  readonly ruleId: string;
  readonly ruleIndex: number;
  readonly level: Level;
  readonly message: SarifText;
  readonly locations: readonly [
    {
      readonly physicalLocation: {
        readonly artifactLocation: { readonly uri: string };
        readonly region: {
          readonly startLine: number;
          readonly startColumn: number;
          readonly endColumn?: number;
        };
      };
    },
  ];
};

const levelBySeverity: Readonly<Record<Severity, Level>> = {
  error: 'error',
  warning: 'warning',
  info: 'note',
};
const ruleIds: readonly string[] = Object.keys(rules);

/** `version` is the version of the reporting tool. File names should be relative to the repository root. */
export function buildSarifReport(files: readonly CheckedFile[], version: string): SarifReport {
  const driver = {
    name: 'corral',
    semanticVersion: version,
    rules: Object.entries(rules).map(([id, { title, help, severity }]) => ({
      id,
      shortDescription: { text: title },
      fullDescription: { text: help },
      help: { text: help },
      defaultConfiguration: { level: levelBySeverity[severity] },
    })),
  };
  const results = files.flatMap(({ file, check }) =>
    check.findings.map((finding) => toSarifResult(finding, toUri(file))),
  );
  return {
    $schema: 'https://json.schemastore.org/sarif-2.1.0.json',
    version: '2.1.0',
    runs: [{ tool: { driver }, columnKind: 'utf16CodeUnits', results }],
  };
}

function toSarifResult(finding: Finding, uri: string): SarifResult {
  const { rule, severity, line, column, endColumn, message, hint } = finding;
  const region = {
    startLine: Math.max(1, line),
    startColumn: Math.max(1, column),
    ...(endColumn === undefined ? {} : { endColumn }),
  };
  return {
    ruleId: rule,
    ruleIndex: ruleIds.indexOf(rule),
    level: levelBySeverity[severity],
    message: { text: hint === undefined ? message : `${message}. ${capitalize(hint)}` },
    locations: [{ physicalLocation: { artifactLocation: { uri }, region } }],
  };
}

/** Converts an absolute path to a file: URI, and a relative path to a relative URI reference. */
function toUri(file: string): string {
  const path = posix.normalize(file).split('/').map(encodeURIComponent).join('/');
  return path.startsWith('/') ? `file://${path}` : path;
}

function capitalize(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}
