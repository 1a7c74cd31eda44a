// Advice about the content of systemd units, wherever it appears in a cloud-config: in units,
// drop-ins or write_files.
import { checkUnitText } from '@corral/units';
import type { UnitProblem } from '@corral/units';
import { findUnitPlaceholder } from '../../config/placeholders.js';
import { getValue } from '../../read/tree.js';
import type { TreeNode } from '../../read/tree-node.js';
import type { Advice } from '../findings/findings.js';
import { getMapItems, getText } from './tree-accessors.js';
import type { RuleId } from '../findings/rules.js';
import type { SourceText } from '../findings/source.js';
import { fillInHint } from './value-advice.js';

type UnitText = {
  readonly name: string;
  readonly node: TreeNode;
  readonly text: string;
  /** True if this text is the entire unit, with no drop-ins. */
  readonly isComplete: boolean;
};

const ruleByProblemKind: Readonly<Record<UnitProblem['kind'], RuleId>> = {
  line: 'unit-line',
  option: 'unit-option',
  value: 'unit-value',
  command: 'unit-command',
};

export function adviseOnUnitTexts(root: TreeNode, source: SourceText): Advice[] {
  const texts = [...collectFromUnits(root), ...collectFromFiles(root)];
  return [
    ...texts.flatMap((unit) => adviseOnText(unit, source)),
    ...adviseOnNonExecutables(root, texts, source),
    ...adviseOnTimers(root, texts),
  ];
}

function collectFromUnits(root: TreeNode): readonly UnitText[] {
  return getMapItems(getValue(root, 'coreos'), 'units').flatMap((unit) => {
    const name = getText(unit, 'name');
    const dropIns = getMapItems(unit, 'drop_ins');
    return [
      ...toUnitText(name, getValue(unit, 'content'), dropIns.length === 0),
      ...dropIns.flatMap((dropIn) => toUnitText(name, getValue(dropIn, 'content'), false)),
    ];
  });
}

/**
 * Collects unit texts from write_files: drop-ins in systemd's directories, and unit files. A unit
 * file may be at any path, because it may be meant for fleet.
 */
function collectFromFiles(root: TreeNode): readonly UnitText[] {
  return getMapItems(root, 'write_files').flatMap((file) => {
    const content = getValue(file, 'content');
    if (getText(file, 'encoding') !== '') return [];
    const path = getText(file, 'path');
    const dropIn = /\/systemd\/\w+\/([^/]+)\.d\/[^/]+\.conf$/.exec(path)?.[1];
    if (dropIn !== undefined) return toUnitText(dropIn, content, false);
    const name = /\/([^/]+\.(?:service|socket|timer|mount))$/.exec(path)?.[1];
    return name === undefined ? [] : toUnitText(name, content, true);
  });
}

function toUnitText(
  name: string,
  node: TreeNode | undefined,
  isComplete: boolean,
): readonly UnitText[] {
  return node?.kind === 'scalar' && node.text !== ''
    ? [{ name, node, text: node.text, isComplete }]
    : [];
}

function adviseOnText({ name, node, text, isComplete }: UnitText, source: SourceText): Advice[] {
  if (hasFoldedLines(node, source)) {
    const message = '">" folds the lines of this unit into one line';
    return [{ rule: 'unit-line', position: node.position, message, hint: 'use "|" instead' }];
  }
  // Search the whole text before splitting it into lines, because placeholders are rare.
  const lines = findUnitPlaceholder(text) === undefined ? [] : text.split('\n');
  const placeholderAdvice = lines.flatMap((line, i): Advice[] => {
    const placeholder = findUnitPlaceholder(line);
    if (placeholder === undefined || /^\s*[#;]/.test(line)) return [];
    const position = source.locateInBlock(node, i + 1, placeholder);
    return [
      {
        rule: 'placeholder',
        position,
        message: `${placeholder} was never filled in`,
        hint: fillInHint,
      },
    ];
  });
  const syntaxAdvice = checkUnitText(name, text, isComplete).map(
    ({ kind, line, part, message, hint }): Advice => ({
      rule: ruleByProblemKind[kind],
      position: source.locateInBlock(node, line, part),
      message,
      hint,
    }),
  );
  if (placeholderAdvice.length === 0) return syntaxAdvice;
  const placeholderLines = new Set(placeholderAdvice.map(({ position }) => position.line));
  return [
    ...placeholderAdvice,
    ...syntaxAdvice.filter(({ position }) => !placeholderLines.has(position.line)),
  ];
}

/** Matches a section header, or an option. Unlike a variable, an option has a lowercase letter. */
const unitLinePattern = /^(?:\[[\w-]+\]|[A-Z][A-Z\d-]*[a-z][A-Za-z\d-]*\s*=)/;

/**
 * Whether a ">" block joins lines that must stay apart. It joins only adjacent lines that have no
 * extra indentation, which is also a way to wrap a long value.
 */
function hasFoldedLines({ position }: TreeNode, source: SourceText): boolean {
  if (!source.line(position.line).startsWith('>', position.column - 1)) return false;
  const isComment = (line: string): boolean => /^[#;]/.test(line);
  let blockIndent: number | undefined;
  let previous: string | undefined;
  for (let number = position.line + 1; number <= source.lines.length; number += 1) {
    const indent = source.line(number).search(/\S/);
    if (indent >= 0) blockIndent ??= indent;
    if (indent >= 0 && indent < (blockIndent ?? 0)) break;
    const line = indent === blockIndent ? source.line(number).trim() : undefined;
    if (previous !== undefined && line !== undefined) {
      if (previous.endsWith('\\') || unitLinePattern.test(line)) return true;
      if (isComment(line) !== isComment(previous)) return true;
    }
    previous = line;
  }
  return false;
}

/** Units that ship with CoreOS. A timer may start one of them even though the config does not define it. */
const builtinUnitPattern =
  /^(systemd-|docker|etcd|fleet|flannel|locksmith|update-engine|sshd|logrotate|fstrim)/;

/**
 * Reports a timer whose target unit is missing, which systemd rejects. The target is the service of
 * the same name, unless Unit= names another.
 */
function adviseOnTimers(root: TreeNode, texts: readonly UnitText[]): readonly Advice[] {
  const unitNames = getMapItems(getValue(root, 'coreos'), 'units').map((unit) =>
    getText(unit, 'name'),
  );
  const definedUnits = new Set([...unitNames, ...texts.map(({ name }) => name)]);
  return texts.flatMap(({ name, node, text }): Advice[] => {
    if (!name.endsWith('.timer') || !/^[ \t]*\[Timer\]/m.test(text)) return [];
    const explicitTarget = /^[ \t]*Unit[ \t]*=[ \t]*(\S+)/m.exec(text)?.[1];
    const target = explicitTarget ?? name.replace(/timer$/, 'service');
    const template = target.replace(/@.*\./, '@.');
    if (
      definedUnits.has(target) ||
      definedUnits.has(template) ||
      /%/.test(target) ||
      builtinUnitPattern.test(target)
    ) {
      return [];
    }
    const message = `${name} starts ${target}, which is not in this file`;
    const hint = `add ${target}, or specify another unit with Unit= in [Timer]`;
    return [{ rule: 'timer-alone', position: node.position, message, hint }];
  });
}

/** Reports files in write_files that a unit runs but that have no execute permission. */
function adviseOnNonExecutables(
  root: TreeNode,
  texts: readonly UnitText[],
  source: SourceText,
): readonly Advice[] {
  const files = getMapItems(root, 'write_files').filter(
    (file) => !/[1357]/.test(getText(file, 'permissions').slice(-3)),
  );
  if (files.length === 0 || /\bchmod\b/.test(source.text)) return [];
  const unitByProgramPath = new Map<string, string>();
  for (const { name, text } of texts) {
    for (const [, path = ''] of text.matchAll(/^[ \t]*Exec\w+[ \t]*=[ \t]*[-@:+!]*(\/\S+)/gm)) {
      unitByProgramPath.set(path, name);
    }
  }
  return files.flatMap((file): Advice[] => {
    const path = getValue(file, 'path');
    const unitName = unitByProgramPath.get(getText(file, 'path'));
    if (path === undefined || unitName === undefined) return [];
    const message = `${unitName} runs this file, but it is not executable`;
    return [
      { rule: 'not-executable', position: path.position, message, hint: "add permissions: '0755'" },
    ];
  });
}
