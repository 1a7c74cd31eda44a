// Reads and writes corral-try.json. The file lists the findings and suspicious runs that the user has accepted, so
// that they do not fail later searches.
import { writeFileSync } from 'node:fs';
import {
  ClusterError,
  decodeText,
  errorMessage,
  readLimitedSync,
  shellQuote,
  systemErrorCode,
} from '@corral/kit';
import { fields, oneOf, validateJson } from '@corral/kit/schema';
import * as v from 'valibot';
import { decodeEntry, encodeEntry, toAcceptedFault } from './accepted-entries.js';
import type { AcceptedFault } from './accepted-entries.js';
import { listOutcomes } from './findings.js';
import type { Finding, Findings } from './findings.js';

/** The contents of corral-try.json. Version 1 only has `accepted`. Version 2 keeps it and adds `faults`. */
type AcceptedFile = {
  readonly version: number;
  readonly accepted?: readonly string[];
  readonly faults?: readonly AcceptedFault[];
};

const fileBytesMax = 16 * 1024 * 1024;

/**
 * Reads the accepted entries. A missing file has none. Throws ClusterError E_CONFIG if the file is invalid or
 * unreadable.
 */
export function readAccepted(path: string): ReadonlySet<string> {
  try {
    return new Set(parseEntries(JSON.parse(decodeText(readLimitedSync(path, fileBytesMax)))));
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

function parseEntries(json: unknown): readonly string[] {
  const { version } = validateJson(fields({ version: v.number('1 or 2') }), json);
  if (version > 2) throw new Error(`it has version ${version}, which needs a newer Corral`);
  const accepted = v.array(v.string());
  if (version === 1) return validateJson(fields({ accepted }), json).accepted;
  const faults = v.array(fields({ test: v.string(), request: v.string(), fault: v.string() }));
  const schema = fields({ version: oneOf([1, 2]), accepted: v.nullish(accepted, []), faults });
  const file = validateJson(schema, json);
  return [...file.accepted, ...file.faults.map(encodeEntry)];
}

/** Writes the file with its previous entries, plus one for each fault in `result.findings` and `result.toReview`. */
export function writeAccepted(path: string, previous: ReadonlySet<string>, result: Findings): void {
  const added = [...result.findings, ...result.toReview].flatMap(listOutcomes).map(toAcceptedFault);
  const entries = [...new Set([...previous, ...added.map(encodeEntry)])].sort();
  const accepted = entries.filter((entry) => decodeEntry(entry) === undefined);
  const faults = entries.flatMap((entry) => decodeEntry(entry) ?? []);
  const file: AcceptedFile = { version: 2, ...(accepted.length > 0 && { accepted }), faults };
  writeFileSync(path, `${JSON.stringify(file, null, 2)}\n`);
}

/** Returns a copy of the result in which everything that `writeAccepted` records is marked as accepted. */
export function withAccepted(result: Findings): Findings {
  const accept = (finding: Finding): Finding => ({ ...finding, isAccepted: true });
  return {
    ...result,
    findings: result.findings.map(accept),
    toReview: result.toReview.map(accept),
  };
}
