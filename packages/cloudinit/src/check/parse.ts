// What is in user-data: the config, if it is one, and all that is wrong.
import type { CloudConfig } from '../config/cloud-config.js';
import { decode } from '../config/config.js';
import type { Release } from '../config/schema.js';
import { findLookalike, nameCharacter } from '../read/characters.js';
import { textLines } from '../read/text-lines.js';
import type { Position } from '../read/tree-node.js';
import { readTree } from '../read/tree.js';
import { isIgnition } from '../read/user-data.js';
import { unwrap } from '../read/wrapping.js';
import type { Note } from '../read/wrapping.js';
import { adviseOn } from './advice.js';
import { byPlace } from './findings.js';
import type { Finding } from './findings.js';
import type { RuleId } from './rules.js';
import { validateTree } from './validate.js';

export type UserData =
  | {
      readonly kind: 'cloud-config';
      readonly config: CloudConfig;
      /** The original reports these. */
      readonly findings: readonly Finding[];
      /** It does not report these: warnings for people, which never make a config invalid. */
      readonly advice: readonly Finding[];
    }
  /** Known, and not applied by this package. */
  | { readonly kind: 'script'; readonly findings: readonly Finding[] }
  | { readonly kind: 'ignition'; readonly findings: readonly Finding[] }
  | { readonly kind: 'empty'; readonly findings: readonly Finding[] }
  | { readonly kind: 'error'; readonly findings: readonly Finding[]; readonly isYaml: boolean };

export type ParseOptions = {
  /** The release of the original by whose rules the findings are made. */
  readonly rules?: Release;
  /** Those of readUserData. */
  readonly notes?: readonly Note[];
  /** False where nobody reads the hints of findings: many are left out, and it takes less time. */
  readonly withHints?: boolean;
};

/**
 * Reads user-data and says all that is wrong with it; never throws. Substitute addresses before
 * (substitute.ts). The kind is told by the first line.
 * (coreos-cloudinit 1.9.3, initialize/user_data.go)
 */
export function parseUserData(
  given: string,
  { rules = '1.9.3', notes: savedNotes = [], withHints = true }: ParseOptions = {},
): UserData {
  if (given === '') return { kind: 'empty', findings: [] };
  if (given.startsWith('#!')) return { kind: 'script', findings: [] };
  const unwrapped = unwrap(given);
  if (unwrapped === undefined) {
    if (isIgnition(given)) return { kind: 'ignition', findings: [] };
    return { kind: 'error', findings: [noHeader(given)], isYaml: false };
  }
  const { text, notes } = unwrapped;
  const tree = readTree(text);
  if (!tree.ok) {
    const { rule, message, at, referenceLine, referenceMessage, hint } = tree.problem;
    const finding = { ...failure(rule, message, at), referenceLine, referenceMessage, hint };
    return { kind: 'error', findings: [finding], isYaml: true };
  }
  let config: CloudConfig | undefined;
  let advice: readonly Finding[] | undefined;
  return {
    kind: 'cloud-config',
    /** The original's report does not need it. */
    get config() {
      config ??= decode(tree.root);
      return config;
    },
    findings: validateTree(tree.root, text, { release: rules, withHints }),
    /** A third of the work, which the original's report and a boot do not need. */
    get advice() {
      advice ??= [
        ...[...savedNotes, ...notes].map(noteFinding),
        ...adviseOn(tree.root, this.config, text),
      ].sort(byPlace);
      return advice;
    },
  };
}

function noHeader(text: string): Finding {
  const message = 'must be "#cloud-config" or begin with "#!"';
  return { ...failure('header', message, { line: 1, column: 1 }), hint: headerHint(text) };
}

/** For a text that is a cloud-config to its author. */
function headerHint(text: string): string | undefined {
  const lines = textLines(text);
  const line = lines.findIndex((one) => /^\W*cloud-config\b/i.test(one)) + 1;
  if (line > 1) return `the header is on line ${line}: move it to the first line`;
  if (line === 1) {
    const strange = findLookalike(lines[0] ?? '');
    if (strange !== undefined) return `this line contains ${nameCharacter(strange)}`;
    return 'write exactly #cloud-config, with nothing else on the line';
  }
  const isConfig = /^(coreos|hostname|users|write[_-]files|ssh[_-]authorized[_-]keys):/m.test(text);
  return isConfig ? 'add #cloud-config as the first line' : undefined;
}

function failure(rule: RuleId, message: string, at: Position): Finding {
  const place = { ...at, referenceLine: at.line };
  return { rule, severity: 'error', ...place, message, hint: undefined };
}

function noteFinding({ rule, message, ...at }: Note): Finding {
  return { ...failure(rule, message, at), severity: 'warning' };
}
