// Computes the state of a node after a plan is applied, as one effect per user, file, unit or
// setting. Two plans with equal effects produce equal nodes, however their cloud-configs are
// written.
import { posix } from 'node:path';
import { describeKeySource } from '../apply/ssh-keys.js';
import type { Step } from '../apply/plan.js';
import type { UserConfig } from '../config/cloud-config.js';
import { parseGeneratedDropIn } from './settings.js';
import { isBuiltinUser, formatKeyName, formatModeAndOwner } from './step-descriptions.js';
import { parseUnitPath } from './unit-path.js';

export type EffectKind =
  | 'hostname'
  | 'user'
  | 'ssh-key'
  | 'file'
  | 'unit'
  | 'drop-in'
  | 'setting'
  | 'order';

export type Effect = {
  readonly kind: EffectKind;
  readonly subject: string;
  /** Attribute values by name, such as "mode": "0644". */
  readonly attributes: Map<string, string>;
  bytes?: Buffer;
};

/** Returns the effects, keyed by kind and subject. */
export function computeEffects(steps: readonly Step[]): ReadonlyMap<string, Effect> {
  const collector = new EffectCollector();
  for (const step of steps) collector.add(step);
  return collector.effects;
}

class EffectCollector {
  readonly effects = new Map<string, Effect>();

  add(step: Step): void {
    switch (step.kind) {
      case 'hostname':
        this.#set('hostname', '', { name: step.name });
        break;
      case 'user':
        this.#addUser(step.user);
        break;
      case 'ssh-keys':
        for (const key of step.keys) {
          this.#set('ssh-key', `${formatKeyName(key)} of ${step.user}`, { [key.trim()]: '' });
        }
        break;
      case 'import-keys':
        this.#set('ssh-key', `all of ${describeKeySource(step.from)} of ${step.user}`, {});
        break;
      case 'file':
        this.#addFile(step);
        break;
      case 'update-conf':
        for (const [name, value] of step.values) this.#set('setting', `update ${name}`, { value });
        break;
      case 'environment':
        for (const [name, value] of step.values) {
          this.#set('setting', `/etc/environment ${name}`, { value });
        }
        break;
      case 'etc-hosts':
        this.#set('file', '/etc/hosts', { 'the host name': '127.0.0.1' });
        break;
      case 'mask':
        this.#set('unit', step.unit, { masked: 'yes' });
        break;
      case 'enable':
        this.#set('unit', step.unit, { enabled: step.runtime ? 'until the next boot' : 'yes' });
        break;
      case 'unit-command': {
        const { attributes } = this.#set('unit', step.unit, {});
        const previousCommands = attributes.get('command');
        attributes.set(
          'command',
          previousCommands === undefined ? step.command : `${previousCommands}, ${step.command}`,
        );
        this.#recordOrder('commands to units', `${step.command} ${step.unit}`);
        break;
      }
      case 'note':
      case 'problem':
      case 'unmask':
      case 'daemon-reload':
      case 'take-down':
      case 'load-module':
        break;
      default:
        step satisfies never;
    }
  }

  #addUser(user: UserConfig): void {
    const { name, passwd, gecos, homedir, primaryGroup, groups, shell } = user;
    const password = passwd === '' ? {} : { password: passwd };
    if (isBuiltinUser(name)) {
      if (passwd !== '') this.#set('user', name, password);
      return;
    }
    const flagLabels = {
      noCreateHome: 'no home folder',
      noUserGroup: 'no group',
      system: 'system',
    };
    const fields = {
      comment: gecos,
      home: homedir,
      group: primaryGroup,
      groups: groups.join(', '),
      shell,
      ...Object.fromEntries(
        Object.entries(flagLabels).map(([key, label]) => [
          label,
          user[key as keyof typeof flagLabels] ? 'yes' : '',
        ]),
      ),
    };
    const attributes = Object.entries(fields).filter(([, value]) => value !== '');
    this.#set('user', name, { ...password, ...Object.fromEntries(attributes) });
    // Users get their UIDs in order of creation, so the order matters.
    this.#recordOrder('new users', name);
  }

  #addFile(step: Step & { readonly kind: 'file' }): void {
    const { path, bytes } = step;
    const unitLocation = parseUnitPath(path);
    const settings = parseGeneratedDropIn(path, bytes.toString());
    for (const { name, value } of settings ?? []) {
      this.#set('setting', `${unitLocation?.unit.replace(/\.service$/, '') ?? ''} ${name}`, {
        value,
      });
    }
    if (settings !== undefined) return;
    const kind =
      unitLocation === undefined ? 'file' : unitLocation.dropIn === undefined ? 'unit' : 'drop-in';
    const subject =
      unitLocation === undefined
        ? path
        : [unitLocation.unit, unitLocation.dropIn ?? []].flat().join(' ');
    const effect = this.#set(kind, subject, {
      ...(unitLocation === undefined ? {} : { folder: posix.dirname(path) }),
      ...formatModeAndOwner(step),
    });
    effect.bytes = bytes;
  }

  #recordOrder(subject: string, item: string): void {
    const { attributes } = this.#set('order', subject, {});
    attributes.set(item, String(attributes.size));
  }

  #set(kind: EffectKind, subject: string, attributes: Readonly<Record<string, string>>): Effect {
    const key = `${kind} ${subject}`;
    const effect = this.effects.get(key) ?? {
      kind,
      subject,
      attributes: new Map<string, string>(),
    };
    for (const [name, value] of Object.entries(attributes)) effect.attributes.set(name, value);
    this.effects.set(key, effect);
    return effect;
  }
}
