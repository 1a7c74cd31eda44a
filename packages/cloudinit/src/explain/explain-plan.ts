// A plan in words: data for terminals, pages and programs. Nothing secret is in the words.
import { escapeControls } from '@corral/kit';
import { whose } from '../apply/keys.js';
import { planCloudConfig } from '../apply/plan.js';
import type { Step } from '../apply/plan.js';
import type { CloudConfig } from '../config/cloud-config.js';
import type { Addresses } from '../read/substitute.js';
import { commandWords, hostsWords, keysWords, rightsOf, userWords } from './step-words.js';
import { unitPlace } from './unit-place.js';
import { settingsOf, withoutSecret } from './settings.js';
import type { Setting } from './settings.js';

export type ExplainedFile = {
  readonly path: string;
  /** "0644" */
  readonly mode: string;
  /** As the config has it: `core`, `core:core`; root where it says nothing. */
  readonly owner: string;
  readonly size: number;
};

export type ExplainedStep = {
  readonly kind:
    | 'hostname'
    | 'user'
    | 'ssh-keys'
    | 'file'
    /** A unit file. */
    | 'unit'
    | 'drop-in'
    /** Settings that a section has for the program of its unit. */
    | 'settings'
    | 'mask'
    | 'enable'
    | 'command'
    /** Something that the config asks for and does not get. */
    | 'problem';
  /** The user, path or unit that it is about; empty for what has no name. */
  readonly subject: string;
  /** "writes /etc/motd": what the node does, without a full stop. One line of plain text. */
  readonly words: string;
  /** In the cloud-config; null for what every node gets. */
  readonly line: number | null;
  readonly file?: ExplainedFile;
  readonly settings?: readonly Setting[];
};

/** A step with the bytes that it writes. */
export type Written = { readonly step: ExplainedStep; readonly bytes: Buffer | undefined };

/** In the order in which it is done. */
export function explainPlan(config: CloudConfig, addresses: Addresses): readonly ExplainedStep[] {
  return explainWritten(config, addresses).map(({ step }) => step);
}

/** The same, with the bytes of each file: these can be secret. */
export function explainWritten(config: CloudConfig, addresses: Addresses): readonly Written[] {
  const problems: Written[] = [];
  const onFailure = ({ message }: Error): void => {
    problems.push({ step: problem(message), bytes: undefined });
  };
  const steps = planCloudConfig(config, addresses, { onFailure });
  const texts = unitTexts(steps);
  const explained = steps.flatMap((step) => {
    const found = explain(step, texts);
    if (found === undefined) return [];
    const bytes = step.kind === 'file' ? step.bytes : undefined;
    const words = escapeControls(found.words);
    return [{ step: { ...found, words, line: found.line ?? step.line ?? null }, bytes }];
  });
  return [...explained, ...storeStart(steps), ...problems];
}

/** A node of Corral starts a store that is configured, whether or not a unit asks for it. */
function storeStart(steps: readonly Step[]): readonly Written[] {
  const unit = 'etcd2.service';
  const isConfigured = steps.some(
    (step) => step.kind === 'file' && step.path.endsWith(`/${unit}.d/20-cloudinit.conf`),
  );
  const isSettled = steps.some(
    (step) =>
      (step.kind === 'mask' || step.kind === 'enable' || step.kind === 'unit-command') &&
      /^etcd2?\.service$/.test(step.unit),
  );
  if (!isConfigured || isSettled) return [];
  const words = `starts ${unit}, because the file configures it (only on Corral nodes)`;
  return [{ step: { kind: 'command', subject: unit, words, line: null }, bytes: undefined }];
}

type Explained = Omit<ExplainedStep, 'line'> & { readonly line?: number | null };

/** Undefined for what changes nothing on a node that boots. */
function explain(step: Step, texts: UnitTexts): Explained | undefined {
  switch (step.kind) {
    case 'hostname':
      return { kind: 'hostname', subject: step.name, words: `sets the host name to ${step.name}` };
    case 'user':
      return { kind: 'user', subject: step.user.name, words: userWords(step.user) };
    case 'ssh-keys':
      return { kind: 'ssh-keys', subject: step.user, words: keysWords(step.user, step.keys) };
    case 'import-keys': {
      const words = `authorizes the SSH keys of ${whose(step.from)} for ${step.user}`;
      return { kind: 'ssh-keys', subject: step.user, words };
    }
    case 'file':
      return explainFile(step);
    case 'update-conf':
      return explainValues('/etc/coreos/update.conf', step.values);
    case 'etc-hosts':
      return { kind: 'file', subject: '/etc/hosts', words: hostsWords };
    case 'environment':
      return explainValues('/etc/environment', step.values);
    case 'mask':
      return {
        kind: 'mask',
        subject: step.unit,
        words: `masks ${step.unit}: nothing can start it`,
      };
    case 'enable':
      return { kind: 'enable', subject: step.unit, words: enableWords(step.unit, texts) };
    case 'unit-command':
      return {
        kind: 'command',
        subject: step.unit,
        words: commandWords(step.command, step.unit),
      };
    case 'note':
    case 'problem':
      return problem(step.text);
    // /run is empty when a node boots: there is no mask to take away.
    case 'unmask':
    case 'daemon-reload':
    // Only what a provider says about the network asks for these.
    case 'take-down':
    case 'load-module':
      return undefined;
    default:
      return step satisfies never;
  }
}

function explainValues(file: string, values: readonly (readonly [string, string])[]): Explained {
  const words = values.map(([name, value]) => `${name}=${value}`).join(', ');
  return { kind: 'file', subject: file, words: `sets ${words} in ${file}` };
}

function explainFile(step: Step & { readonly kind: 'file' }): Explained {
  const { path, bytes } = step;
  const file: ExplainedFile = { path, ...rightsOf(step), size: bytes.length };
  const place = unitPlace(path);
  if (place === undefined) {
    return { kind: 'file', subject: path, words: `writes ${path}`, file };
  }
  const { unit, dropIn } = place;
  if (dropIn === undefined) {
    const until = path.startsWith('/run/') ? ' until the next boot' : '';
    return { kind: 'unit', subject: unit, words: `writes unit ${unit}${until}`, file };
  }
  const settings = settingsOf(path, bytes.toString());
  if (settings !== undefined) {
    const shown = settings.map(withoutSecret);
    return { kind: 'settings', subject: unit, words: `configures ${unit}`, file, settings: shown };
  }
  return { kind: 'drop-in', subject: unit, words: `adds drop-in ${dropIn} to ${unit}`, file };
}

/** The texts that the config writes for each unit. */
type UnitTexts = ReadonlyMap<string, { readonly isWhole: boolean; readonly hasInstall: boolean }>;

function unitTexts(steps: readonly Step[]): UnitTexts {
  const found = new Map<string, { isWhole: boolean; hasInstall: boolean }>();
  for (const step of steps) {
    const place = step.kind === 'file' ? unitPlace(step.path) : undefined;
    if (step.kind !== 'file' || place === undefined) continue;
    const known = found.get(place.unit) ?? { isWhole: false, hasInstall: false };
    known.isWhole ||= place.dropIn === undefined;
    known.hasInstall ||= /^[ \t]*\[Install\]/m.test(step.bytes.toString());
    found.set(place.unit, known);
  }
  return found;
}

/** A unit that the config writes may lack what enabling needs. (systemctl(1)) */
function enableWords(unit: string, texts: UnitTexts): string {
  const text = texts.get(unit);
  return text?.isWhole === true && !text.hasInstall
    ? `enables ${unit}, which has no effect: it has no [Install] section`
    : `enables ${unit}, so it starts at boot`;
}

/** A "line N" in front of a message becomes the line of the step. */
function problem(message: string): ExplainedStep {
  const [, line, words = message] = /^line (\d+): ([^]*)$/.exec(message) ?? [];
  const at = line === undefined ? null : Number(line);
  return { kind: 'problem', subject: '', words: escapeControls(words), line: at };
}
