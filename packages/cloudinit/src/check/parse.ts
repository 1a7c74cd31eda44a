// Parses user-data: determines its kind, decodes it if it is a cloud-config, and collects all findings.
import type { CloudConfig } from '../config/cloud-config.js';
import { decodeConfig } from '../config/decode.js';
import type { Release } from '../config/schema.js';
import { findLookalike, describeCharacter } from '../read/lookalikes.js';
import { splitLinesCached } from '../read/text-lines.js';
import type { Position } from '../read/tree-node.js';
import { parseYamlTree } from '../read/tree.js';
import { isIgnition } from '../read/user-data.js';
import { extractCloudConfig } from '../read/extract-cloud-config.js';
import type { FormatWarning } from '../read/extract-cloud-config.js';
import { collectAdvice } from './advice/advice.js';
import { compareByPosition } from './findings/findings.js';
import type { Finding } from './findings/findings.js';
import type { RuleId } from './findings/rules.js';
import {
  findTopLevelKeys,
  hasCloudConfigKey,
  identifyOtherFormat,
  otherFormatHint,
} from '../read/other-formats.js';
import { validateTree } from './validator/validate.js';

export type UserData =
  | {
      readonly kind: 'cloud-config';
      readonly config: CloudConfig;
      /** The findings that the original coreos-cloudinit also reports. */
      readonly findings: readonly Finding[];
      /** Additional warnings that the original does not report. They never make a config invalid. */
      readonly advice: readonly Finding[];
    }
  /** Scripts, Ignition configs and empty input are recognized, but not parsed any further. */
  | { readonly kind: 'script'; readonly findings: readonly Finding[] }
  | { readonly kind: 'ignition'; readonly findings: readonly Finding[] }
  | { readonly kind: 'empty'; readonly findings: readonly Finding[] }
  | { readonly kind: 'error'; readonly findings: readonly Finding[]; readonly isYaml: boolean };

export type ParseOptions = {
  /** The coreos-cloudinit release whose validation rules apply. */
  readonly rules?: Release;
  /**
   * Warnings about the file's encoding or wrapping, as returned by `readUserData`. They are added
   * to the advice.
   */
  readonly notes?: readonly FormatWarning[];
  /** Set to false to save time if the caller does not show hints. Many findings then have no hint. */
  readonly withHints?: boolean;
};

/**
 * Parses user-data and reports everything that is wrong with it. Never throws. The first line
 * determines the kind of user-data. Replace variables such as $private_ipv4 with `substitute`
 * before calling this. (coreos-cloudinit 1.9.3, initialize/user_data.go)
 */
export function parseUserData(
  input: string,
  { rules: release = '1.9.3', notes: decodingNotes = [], withHints = true }: ParseOptions = {},
): UserData {
  if (input === '') return { kind: 'empty', findings: [] };
  if (input.startsWith('#!')) return { kind: 'script', findings: [] };
  const unwrapped = extractCloudConfig(input);
  if (unwrapped === undefined) {
    if (isIgnition(input)) return { kind: 'ignition', findings: [] };
    return { kind: 'error', findings: [missingHeaderFinding(input)], isYaml: false };
  }
  const { text, notes } = unwrapped;
  const tree = parseYamlTree(text);
  if (!tree.ok) {
    const { rule, message, position, referenceLine, referenceMessage, hint } = tree.problem;
    const finding = {
      ...errorFinding(rule, message, position),
      referenceLine,
      referenceMessage,
      hint,
    };
    return { kind: 'error', findings: [finding], isYaml: true };
  }
  let config: CloudConfig | undefined;
  let advice: readonly Finding[] | undefined;
  return {
    kind: 'cloud-config',
    /** Decoded lazily, because a report in the original coreos-cloudinit's format does not need the config. */
    get config() {
      config ??= decodeConfig(tree.root);
      return config;
    },
    findings: validateTree(tree.root, text, { release, withHints }),
    /**
     * Computed lazily, because it is a third of the checking work. It is not needed to boot a node,
     * or for a report in the original coreos-cloudinit's format.
     */
    get advice() {
      advice ??= [
        ...[...decodingNotes, ...notes].map(noteToFinding),
        ...collectAdvice(tree.root, this.config, text),
      ].sort(compareByPosition);
      return advice;
    },
  };
}

function missingHeaderFinding(text: string): Finding {
  const message = 'must be "#cloud-config" or begin with "#!"';
  const start = { line: 1, column: 1 };
  const lines = splitLinesCached(text);
  const format = identifyOtherFormat(findTopLevelKeys(lines), { hasHeader: false });
  if (format === undefined || /^\W*cloud-config\b/i.test(lines[0] ?? ''))
    return { ...errorFinding('header', message, start), hint: headerHint(lines) };
  return {
    ...errorFinding('no-cloud-config', describeUnsupportedKind(format), start),
    referenceMessage: message,
    hint: `${otherFormatHint}, after a #cloud-config line`,
  };
}

/** `kind` follows the words "this is". */
export function describeUnsupportedKind(kind: string): string {
  return `this is ${kind}, but Corral needs a cloud-config to boot a node`;
}

/** Returns a hint if the text looks like an intended cloud-config with a missing or malformed header. */
function headerHint(lines: readonly string[]): string | undefined {
  const format = findCloudInitFormat(lines);
  if (format !== undefined)
    return `CoreOS does not support ${format}, which is a format of cloud-init: use a single #cloud-config document`;
  const line = lines.findIndex((sourceLine) => /^\W*cloud-config\b/i.test(sourceLine)) + 1;
  if (line > 1) return `the header is on line ${line}: move it to the first line`;
  if (line === 1) {
    const lookalike = findLookalike(lines[0] ?? '');
    if (lookalike !== undefined) return `this line contains ${describeCharacter(lookalike)}`;
    return 'write exactly #cloud-config, with nothing else on the line';
  }
  const isConfig = hasCloudConfigKey(findTopLevelKeys(lines));
  return isConfig ? 'add #cloud-config as the first line' : undefined;
}

/** Names the format of user-data that is meant for cloud-init, which other distributions use. */
function findCloudInitFormat(lines: readonly string[]): string | undefined {
  const directivePattern =
    /^#(?:include(?:-once)?|cloud-boothook|cloud-config-(?:archive|jsonp)|part-handler)\b/;
  const directive = directivePattern.exec(lines[0] ?? '')?.[0];
  if (directive !== undefined) return directive;
  // MIME headers end at the first empty line.
  const headers = lines.slice(0, Math.max(0, lines.indexOf(''))).join('\n');
  const mediaType = /^content-type:\s*(\w+)\//im.exec(headers)?.[1];
  if (mediaType === undefined) return undefined;
  return mediaType.toLowerCase() === 'multipart' ? 'multipart MIME user-data' : 'MIME user-data';
}

function errorFinding(rule: RuleId, message: string, position: Position): Finding {
  const location = { ...position, referenceLine: position.line };
  return { rule, severity: 'error', ...location, message, hint: undefined };
}

function noteToFinding({ rule, message, ...position }: FormatWarning): Finding {
  return { ...errorFinding(rule, message, position), severity: 'warning' };
}
