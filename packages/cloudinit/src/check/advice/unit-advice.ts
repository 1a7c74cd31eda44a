// Advice about the units of a cloud-config: invalid names, duplicates, and units that nothing starts.
import { isFileName } from '@corral/units';
import type { Advice } from '../findings/findings.js';
import { isTrue, getMapItems, getText } from './tree-accessors.js';
import { getEntry, getValue } from '../../read/tree.js';
import type { TreeNode } from '../../read/tree-node.js';

const unitSuffixPattern =
  /\.(service|socket|target|timer|path|mount|automount|swap|slice|scope|device|network|netdev|link)$/;
/** Units that CoreOS ships and starts by itself, even if the config replaces their content. */
const builtinUnitPattern =
  /^(systemd-|sshd|docker|early-docker|containerd|etcd2?\.|fleet\.|flanneld\.|locksmithd|update-engine|ntpd|user-)/;
const fileNameHint = 'use a file name without "/"';

export function adviseOnUnits(root: TreeNode, text: string): Advice[] {
  const units = getMapItems(getValue(root, 'coreos'), 'units');
  let wordCounts: ReadonlyMap<string, number> | undefined;
  const isReferenced = (name: string): boolean =>
    isUnitReferenced(name, (wordCounts ??= countWords(text)));
  const unitByName = new Map<string, TreeNode>();
  return units.flatMap((unit) => {
    const name = getText(unit, 'name');
    const previous = unitByName.get(name);
    if (name !== '' && (previous === undefined || getText(unit, 'content') !== '')) {
      unitByName.set(name, unit);
    }
    return [
      ...adviseOnName(unit, name),
      ...(name === ''
        ? []
        : getMapItems(unit, 'drop_ins').flatMap((dropIn) => adviseOnDropIn(name, dropIn))),
      ...(previous === undefined || name === '' ? [] : adviseOnDuplicateUnit(unit, previous)),
      ...adviseOnStart(unit, name, isReferenced),
    ];
  });
}

/** Whether the file mentions the unit elsewhere, or has a timer, path or socket unit that activates it. */
function isUnitReferenced(name: string, wordCounts: ReadonlyMap<string, number>): boolean {
  const stem = name.replace(/\.\w+$/, '');
  const activatorNames = ['timer', 'path', 'socket'].map((kind) => `${stem}.${kind}`);
  return (
    (wordCounts.get(name) ?? 0) > 1 ||
    activatorNames.some((activator) => activator !== name && wordCounts.has(activator))
  );
}

function countWords(text: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [word] of text.matchAll(/[\w@.:\\-]+/g)) counts.set(word, (counts.get(word) ?? 0) + 1);
  return counts;
}

function findValuePosition(unit: TreeNode, key = 'name'): TreeNode['position'] {
  return getValue(unit, key)?.position ?? unit.position;
}

function adviseOnName(unit: TreeNode, name: string): Advice[] {
  const createAdvice = (message: string, hint?: string): Advice[] => [
    { rule: 'unit-name', position: findValuePosition(unit), message, hint },
  ];
  if (name === '')
    return createAdvice('this unit has no name and is skipped', 'add name: NAME.service');
  if (!isFileName(name)) {
    return createAdvice(`"${name}" is not a valid unit name, so the unit is skipped`, fileNameHint);
  }
  if (unitSuffixPattern.test(name)) return [];
  const message = `"${name}" is not a valid unit name: the unit type is missing`;
  return createAdvice(message, `did you mean ${name}.service?`);
}

function adviseOnDropIn(unit: string, dropIn: TreeNode): Advice[] {
  const name = getText(dropIn, 'name');
  const position = findValuePosition(dropIn);
  if (name === '' || getText(dropIn, 'content') === '') {
    const message = `a drop-in without ${name === '' ? 'a name' : 'content'} is skipped`;
    return [{ rule: 'drop-in', position, message }];
  }
  if (!isFileName(name)) {
    const message = `"${name}" is not a valid drop-in name, so ${unit} is skipped`;
    return [{ rule: 'drop-in', position, message, hint: fileNameHint }];
  }
  if (name.endsWith('.conf')) return [];
  const message = `systemd does not read "${name}": a drop-in name must end in .conf`;
  return [{ rule: 'drop-in', position, message, hint: `write ${name.replace(/\.\w+$/, '')}.conf` }];
}

/**
 * Reports a unit that is listed twice. Two entries are allowed if one has the content and the other
 * has the command.
 */
function adviseOnDuplicateUnit(unit: TreeNode, previous: TreeNode): Advice[] {
  const name = getText(unit, 'name');
  const [content, previousContent] = [getText(unit, 'content'), getText(previous, 'content')];
  const prefix = `${name} also appears on line ${findValuePosition(previous).line}`;
  const position = findValuePosition(unit);
  const hint = 'remove one of them';
  if (content !== '' && previousContent !== '' && content !== previousContent) {
    // The later entry wins, unless it alone is a runtime unit. Runtime units are written to /run, and
    // systemd prefers the file in /etc.
    const isShadowed = isTrue(unit, 'runtime') && !isTrue(previous, 'runtime');
    const outcome = isShadowed
      ? 'that entry is used, because this one is "runtime"'
      : 'this entry is used';
    return [
      {
        rule: 'unit-given-twice',
        position,
        message: `${prefix}, with different content: ${outcome}`,
        hint,
      },
    ];
  }
  const command = getText(unit, 'command');
  const isSame = content !== '' ? content === previousContent : command !== '';
  if (!isSame || command !== getText(previous, 'command')) return [];
  const repeatedPart = content === '' ? `"${command}"` : 'content';
  return [
    { rule: 'unit-repeated', position, message: `${prefix}, with the same ${repeatedPart}`, hint },
  ];
}

/**
 * Reports a unit that will not start as its author expects. `isReferenced` tells whether something
 * else in the file may start it.
 */
function adviseOnStart(
  unit: TreeNode,
  name: string,
  isReferenced: (name: string) => boolean,
): Advice[] {
  const enable = getEntry(unit, 'enable');
  const [isEnabled, command] = [isTrue(unit, 'enable'), getText(unit, 'command')];
  const content = getText(unit, 'content');
  if (isTrue(unit, 'mask')) {
    if (!/start/.test(command)) return [];
    const message = `${name} is masked and cannot be started: "${command}" fails`;
    return [
      {
        rule: 'masked-unit',
        position: findValuePosition(unit, 'command'),
        message,
        hint: 'remove "mask" or "command"',
      },
    ];
  }
  if (content === '' || /\.(network|netdev|link)$/.test(name)) return [];
  const texts = [
    content,
    ...getMapItems(unit, 'drop_ins').map((dropIn) => getText(dropIn, 'content')),
  ];
  const hasInstall = texts.some((text) => /^[ \t]*\[Install\]/m.test(text));
  if (isEnabled && !hasInstall) {
    const message = 'this has no effect: the unit has no [Install] section';
    const hint = /^(reload-or-)?(re)?start$/.test(command)
      ? `remove it: "command: ${command}" runs at every boot`
      : 'add [Install] with WantedBy=multi-user.target, or command: start';
    return [{ rule: 'no-install', position: enable?.keyPosition ?? unit.position, message, hint }];
  }
  if (isEnabled || command !== '' || !hasInstall || builtinUnitPattern.test(name)) return [];
  if (isReferenced(name)) return [];
  const message = `nothing starts ${name}: [Install] applies only to units with "enable: true"`;
  const hint = 'add command: start, or enable: true';
  return [{ rule: 'unit-not-started', position: findValuePosition(unit), message, hint }];
}
