// Findings that were accepted: they are known, and fail no further search.
import { readFileSync, writeFileSync } from 'node:fs';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';
import { idOf } from '../runs/failure-id.js';
import { bugOf } from './findings.js';
import type { Findings } from './findings.js';

type AcceptedFile = { readonly version: 1; readonly accepted: readonly string[] };

/** None where there is no such file. Throws ClusterError E_CONFIG. */
export function readAccepted(path: string): ReadonlySet<string> {
  let text: string;
  try {
    text = readFileSync(path, 'utf8').replace(/^\uFEFF/, '');
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return new Set();
    throw unreadable(path, errorMessage(error));
  }
  try {
    const { version, accepted } = JSON.parse(text) as Partial<AcceptedFile>;
    const isList = Array.isArray(accepted) && accepted.every((one) => typeof one === 'string');
    if (version === 1 && isList) return new Set(accepted);
  } catch (error) {
    throw unreadable(path, errorMessage(error));
  }
  throw unreadable(path, 'it has no version 1 and a list "accepted" of texts');
}

function unreadable(path: string, why: string): ClusterError {
  return new ClusterError('E_CONFIG', `${path} has no accepted findings: ${why}`, {
    remedies: ['write it anew: corral try --accept'],
  });
}

/** Accepted before, and found now. */
export function writeAccepted(path: string, before: ReadonlySet<string>, now: Findings): void {
  const found = now.findings.flatMap(({ outcome, alike }) =>
    [outcome, ...alike].flatMap((one) => [idOf(one.failure), bugOf(one)]),
  );
  const accepted = [...new Set([...before, ...found])].sort();
  const file: AcceptedFile = { version: 1, accepted };
  writeFileSync(path, `${JSON.stringify(file, null, 2)}\n`);
}

/** As a search sees them after `writeAccepted`. */
export function withAccepted(found: Findings): Findings {
  return { ...found, findings: found.findings.map((one) => ({ ...one, isAccepted: true })) };
}
