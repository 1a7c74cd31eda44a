// Advice about the units of a cloud-config: invalid names, duplicates, and units that nothing starts.
import { isFileName } from '@corral/units';
import type { Advice } from './findings.js';
import { isOn, itemsOf, textOf } from './nodes.js';
import { entryOf, valueOf } from '../read/tree.js';
import type { TreeNode } from '../read/tree-node.js';

const unitName =
  /\.(service|socket|target|timer|path|mount|automount|swap|slice|scope|device|network|netdev|link)$/;
/** Units that CoreOS ships and starts by itself, even if the config replaces their content. */
const shipped =
  /^(systemd-|sshd|docker|early-docker|containerd|etcd2?\.|fleet\.|flanneld\.|locksmithd|update-engine|ntpd|user-)/;
const fileNameHint = 'use a file name without "/"';

export function adviseOnUnits(root: TreeNode, text: string): Advice[] {
  const units = itemsOf(valueOf(root, 'coreos'), 'units');
  let words: ReadonlyMap<string, number> | undefined;
  const isNamed = (name: string): boolean => isNamedAmong(name, (words ??= wordsOf(text)));
  const first = new Map<string, TreeNode>();
  return units.flatMap((unit) => {
    const name = textOf(unit, 'name');
    const before = first.get(name);
    if (name !== '' && (before === undefined || textOf(unit, 'content') !== '')) {
      first.set(name, unit);
    }
    return [
      ...adviseOnName(unit, name),
      ...(name === '' ? [] : itemsOf(unit, 'drop_ins').flatMap((one) => adviseOnDropIn(name, one))),
      ...(before === undefined || name === '' ? [] : adviseOnSecond(unit, before)),
      ...adviseOnStart(unit, name, isNamed),
    ];
  });
}

/** Whether the file mentions the unit elsewhere, or has a timer, path or socket unit that activates it. */
function isNamedAmong(name: string, named: ReadonlyMap<string, number>): boolean {
  const stem = name.replace(/\.\w+$/, '');
  const starters = ['timer', 'path', 'socket'].map((kind) => `${stem}.${kind}`);
  return (named.get(name) ?? 0) > 1 || starters.some((other) => other !== name && named.has(other));
}

function wordsOf(text: string): ReadonlyMap<string, number> {
  const found = new Map<string, number>();
  for (const [word] of text.matchAll(/[\w@.:\\-]+/g)) found.set(word, (found.get(word) ?? 0) + 1);
  return found;
}

function placeOf(unit: TreeNode, key = 'name'): TreeNode['at'] {
  return valueOf(unit, key)?.at ?? unit.at;
}

function adviseOnName(unit: TreeNode, name: string): Advice[] {
  const advice = (message: string, hint?: string): Advice[] => [
    { rule: 'unit-name', at: placeOf(unit), message, hint },
  ];
  if (name === '') return advice('this unit has no name and is skipped', 'add name: NAME.service');
  if (!isFileName(name)) {
    return advice(`"${name}" is not a valid unit name, so the unit is skipped`, fileNameHint);
  }
  if (unitName.test(name)) return [];
  const message = `"${name}" is not a valid unit name: the unit type is missing`;
  return advice(message, `did you mean ${name}.service?`);
}

function adviseOnDropIn(unit: string, dropIn: TreeNode): Advice[] {
  const name = textOf(dropIn, 'name');
  const at = placeOf(dropIn);
  if (name === '' || textOf(dropIn, 'content') === '') {
    const message = `a drop-in without ${name === '' ? 'a name' : 'content'} is skipped`;
    return [{ rule: 'drop-in', at, message }];
  }
  if (!isFileName(name)) {
    const message = `"${name}" is not a valid drop-in name, so ${unit} is skipped`;
    return [{ rule: 'drop-in', at, message, hint: fileNameHint }];
  }
  if (name.endsWith('.conf')) return [];
  const message = `systemd does not read "${name}": a drop-in name must end in .conf`;
  return [{ rule: 'drop-in', at, message, hint: `write ${name.replace(/\.\w+$/, '')}.conf` }];
}

/** It is valid for one entry to give a unit's content and another to give its command. */
function adviseOnSecond(unit: TreeNode, before: TreeNode): Advice[] {
  const name = textOf(unit, 'name');
  const [content, known] = [textOf(unit, 'content'), textOf(before, 'content')];
  const where = `${name} also appears on line ${placeOf(before).line}`;
  const at = placeOf(unit);
  const hint = 'remove one of them';
  if (content !== '' && known !== '' && content !== known) {
    // systemd reads /etc before /run.
    const isHidden = isOn(unit, 'runtime') && !isOn(before, 'runtime');
    const which = isHidden
      ? 'that entry is used, because this one is "runtime"'
      : 'this entry is used';
    return [
      { rule: 'unit-given-twice', at, message: `${where}, with different content: ${which}`, hint },
    ];
  }
  const command = textOf(unit, 'command');
  const isSame = content !== '' ? content === known : command !== '';
  if (!isSame || command !== textOf(before, 'command')) return [];
  const what = content === '' ? `"${command}"` : 'content';
  return [{ rule: 'unit-repeated', at, message: `${where}, with the same ${what}`, hint }];
}

/** `isReferenced` tells whether something else in the file may start the unit. */
function adviseOnStart(unit: TreeNode, name: string, isNamed: (name: string) => boolean): Advice[] {
  const enable = entryOf(unit, 'enable');
  const [isEnabled, command] = [isOn(unit, 'enable'), textOf(unit, 'command')];
  const content = textOf(unit, 'content');
  if (isOn(unit, 'mask')) {
    if (!/start/.test(command)) return [];
    const message = `${name} is masked and cannot be started: "${command}" fails`;
    return [
      {
        rule: 'masked-unit',
        at: placeOf(unit, 'command'),
        message,
        hint: 'remove "mask" or "command"',
      },
    ];
  }
  if (content === '' || /\.(network|netdev|link)$/.test(name)) return [];
  const texts = [content, ...itemsOf(unit, 'drop_ins').map((one) => textOf(one, 'content'))];
  const hasInstall = texts.some((one) => /^[ \t]*\[Install\]/m.test(one));
  if (isEnabled && !hasInstall) {
    const message = 'this has no effect: the unit has no [Install] section';
    const hint = /^(reload-or-)?(re)?start$/.test(command)
      ? `remove it: "command: ${command}" runs at every boot`
      : 'add [Install] with WantedBy=multi-user.target, or command: start';
    return [{ rule: 'no-install', at: enable?.keyAt ?? unit.at, message, hint }];
  }
  if (isEnabled || command !== '' || !hasInstall || shipped.test(name)) return [];
  if (isNamed(name)) return [];
  const message = `nothing starts ${name}: [Install] applies only to units with "enable: true"`;
  const hint = 'add command: start, or enable: true';
  return [{ rule: 'unit-not-started', at: placeOf(unit), message, hint }];
}
