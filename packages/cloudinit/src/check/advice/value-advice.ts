// Advice about values that are valid but probably unintended: unknown variables, typographic
// quotes, decimal permissions and trailing backslashes.
import { findLookalike, describeCharacter } from '../../read/lookalikes.js';
import { cloudConfigSchema } from '../../config/schema.js';
import type { Schema } from '../../config/schema.js';
import { findPlaceholder, findUnknownVariable } from '../../config/placeholders.js';
import type { Advice } from '../findings/findings.js';
import type { SourceText } from '../findings/source.js';
import type { ScalarNode, TreeNode } from '../../read/tree-node.js';

/** Keys that hold free-form text or hashes, in which any character may appear. */
const freeFormKeys = new Set(['content', 'passwd', 'gecos', 'ssh_authorized_keys', 'discovery']);
/** Sections whose values become `Environment="NAME=VALUE"`. */
const environmentSections = new Set(['etcd', 'etcd2', 'fleet', 'locksmith']);
const supportedVariables = '$private_ipv4, $public_ipv4, $private_ipv6 and $public_ipv6';
const commonModes = new Set(
  '400 440 444 500 550 555 600 640 644 660 664 666 700 711 750 755 770 775 777'.split(' '),
);

export function adviseOnValues(
  node: TreeNode,
  source: SourceText,
  schema: Schema = cloudConfigSchema,
  path: readonly string[] = [],
): Advice[] {
  const key = path.at(-1) ?? '';
  if (node.kind === 'map') {
    // Skip unknown keys, whose values are ignored anyway.
    return node.entries.flatMap((entry) => {
      const valueSchema = schema.kind === 'map' ? schema.keys.get(entry.key) : undefined;
      if (valueSchema === undefined || freeFormKeys.has(entry.key)) return [];
      return adviseOnValues(entry.value, source, valueSchema, [...path, entry.key]);
    });
  }
  if (node.kind === 'list') {
    const itemSchema = schema.kind === 'list' ? schema.itemSchema : schema;
    return node.items.flatMap((item) => adviseOnValues(item, source, itemSchema, path));
  }
  if (node.kind === 'null') return [];
  const advice =
    checkLookalike(node) ??
    checkPlaceholder(node, path) ??
    checkUnknownVariable(node) ??
    (key === 'permissions' ? checkDecimalMode(node) : undefined) ??
    (path[0] === 'coreos' && environmentSections.has(path[1] ?? '')
      ? checkBackslashAndQuote(node)
      : undefined);
  if (advice === undefined) return [];
  const { part, ...details } = advice;
  return [{ position: part === undefined ? node.position : source.locate(node, part), ...details }];
}

/** `part` is the substring of the value that the advice points at. */
type ValueAdvice = Omit<Advice, 'position'> & { readonly part?: string };

export const fillInHint = 'replace it with a value';

/** Returns the name of the first character in `text` that only looks like an ASCII character, if any. */
export function describeLookalike(text: string): string | undefined {
  const character = findLookalike(text);
  return character === undefined ? undefined : describeCharacter(character);
}

function checkLookalike({ text }: ScalarNode): ValueAdvice | undefined {
  const lookalikeName = describeLookalike(text);
  if (lookalikeName === undefined) return undefined;
  return {
    rule: 'strange-character',
    message: `this value contains ${lookalikeName}`,
    hint: 'retype it',
  };
}

function checkPlaceholder({ text }: ScalarNode, path: readonly string[]): ValueAdvice | undefined {
  const part = findPlaceholder(text);
  if (part === undefined) return undefined;
  const rule = /^etcd2?$/.test(path[1] ?? '') ? 'unfilled-etcd2' : 'placeholder';
  return { rule, part, message: `${part} was never filled in`, hint: fillInHint };
}

function checkUnknownVariable({ text }: ScalarNode): ValueAdvice | undefined {
  const part = findUnknownVariable(text);
  if (part === undefined) return undefined;
  const unbraced = part.replace(/[{}]/g, '');
  const isSupportedVariable = /^\$(public|private)_ipv[46]$/.test(unbraced);
  const hint = isSupportedVariable
    ? `write ${unbraced}, without braces`
    : `the supported variables are ${supportedVariables}`;
  return {
    rule: 'unknown-variable',
    part,
    message: `${part} is not a known variable and is left unchanged`,
    hint,
  };
}

/**
 * Reports a file mode that was written in decimal. For example, YAML serializers write 0644 as 420,
 * which is then read as 0420.
 */
function checkDecimalMode({ text }: ScalarNode): ValueAdvice | undefined {
  const intendedMode = decimalToOctalMode(text);
  // Skip a number that contains 8 or 9, because the validator already reports it as an invalid mode.
  if (intendedMode === undefined || commonModes.has(text) || /[89]/.test(text)) return undefined;
  return {
    rule: 'decimal-mode',
    message: `${text} sets the mode 0${text}`,
    hint: `${text} is 0${intendedMode} as a decimal number: write '0${intendedMode}'`,
  };
}

/**
 * Converts a decimal number to an octal file mode, such as 420 to 644. Returns undefined unless the
 * result is a commonly used mode.
 */
export function decimalToOctalMode(text: string): string | undefined {
  const mode = /^\d{3}$/.test(text) ? Number(text).toString(8) : '';
  return commonModes.has(mode) ? mode : undefined;
}

function checkBackslashAndQuote({ text }: ScalarNode): ValueAdvice | undefined {
  if (/\\(?:\s|$)/.test(text)) {
    const message = 'the backslash becomes part of this value and breaks the setting';
    return {
      rule: 'broken-setting',
      part: '\\',
      message,
      hint: 'remove it: YAML values continue on the next line without a backslash',
    };
  }
  if (!text.includes('"')) return undefined;
  const message = 'the quote in this value cuts the setting short';
  return { rule: 'broken-setting', part: '"', message, hint: 'remove it' };
}
