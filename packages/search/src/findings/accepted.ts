// corral-try.json: findings and runs to review that are known, and fail no further search.
import { writeFileSync } from 'node:fs';
import {
  ClusterError,
  decodeText,
  errorMessage,
  readLimitedSync,
  shellQuote,
  systemErrorCode,
} from '@corral/kit';
import { entryOf, faultIn, faultOf } from './accepted-entries.js';
import type { AcceptedFault } from './accepted-entries.js';
import { outcomesOf } from './findings.js';
import type { Finding, Findings } from './findings.js';

/** Version 1 has `accepted` alone. Version 2 keeps such entries, and adds `faults`. */
type AcceptedFile = {
  readonly version: number;
  readonly accepted?: readonly string[];
  readonly faults?: readonly AcceptedFault[];
};

const fileBytesMax = 16 * 1024 * 1024;

/** None where there is no such file. Throws ClusterError E_CONFIG. */
export function readAccepted(path: string): ReadonlySet<string> {
  try {
    return new Set(entriesIn(JSON.parse(decodeText(readLimitedSync(path, fileBytesMax)))));
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return new Set();
    throw new ClusterError(
      'E_CONFIG',
      `cannot read the accepted findings in ${path}: ${errorMessage(error)}`,
      {
        remedies: [
          'correct the file, or restore it from version control',
          `run corral try --accept after you have removed ${shellQuote(path)}`,
        ],
      },
    );
  }
}

function entriesIn(json: unknown): readonly string[] {
  const { version, accepted, faults } = (json ?? {}) as Partial<AcceptedFile>;
  if (typeof version === 'number' && version > 2) {
    throw new Error(`it has version ${version}, which needs a newer Corral`);
  }
  if (version !== 1 && version !== 2) throw new Error('"version" must be 1 or 2');
  const isText = (one: unknown): boolean => typeof one === 'string';
  if (!isListOf(version === 2 ? (accepted ?? []) : accepted, isText)) {
    throw new Error('"accepted" is not a list of strings');
  }
  const isFault = (one: unknown): boolean => {
    const { test, request, fault } = (one ?? {}) as Partial<AcceptedFault>;
    return [test, request, fault].every(isText);
  };
  if (version === 2 && !isListOf(faults, isFault)) {
    throw new Error('"faults" is not a list of objects with "test", "request" and "fault"');
  }
  return [...(accepted ?? []), ...(version === 2 ? (faults ?? []) : []).map(entryOf)];
}

function isListOf(list: unknown, fits: (one: unknown) => boolean): boolean {
  return Array.isArray(list) && list.every(fits);
}

/** Accepted before, and found now. */
export function writeAccepted(path: string, before: ReadonlySet<string>, now: Findings): void {
  const found = [...now.findings, ...now.toReview].flatMap(outcomesOf).map(faultOf);
  const entries = [...new Set([...before, ...found.map(entryOf)])].sort();
  const accepted = entries.filter((entry) => faultIn(entry) === undefined);
  const faults = entries.flatMap((entry) => faultIn(entry) ?? []);
  const file: AcceptedFile = { version: 2, ...(accepted.length > 0 && { accepted }), faults };
  writeFileSync(path, `${JSON.stringify(file, null, 2)}\n`);
}

/** As a search sees them after `writeAccepted`. */
export function withAccepted(found: Findings): Findings {
  const accept = (one: Finding): Finding => ({ ...one, isAccepted: true });
  return { ...found, findings: found.findings.map(accept), toReview: found.toReview.map(accept) };
}
