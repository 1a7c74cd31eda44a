// Describes the steps of a plan in English, as data for terminals, web pages and programs. The
// descriptions never contain secrets.
import { escapeControls } from '@corral/kit';
import { describeKeySource } from '../apply/ssh-keys.js';
import { planCloudConfig } from '../apply/plan.js';
import type { Step } from '../apply/plan.js';
import type { CloudConfig } from '../config/cloud-config.js';
import type { Addresses } from '../read/substitute.js';
import {
  describeCommand,
  etcHostsDescription,
  describeKeys,
  formatModeAndOwner,
  describeUser,
} from './step-descriptions.js';
import { parseUnitPath } from './unit-path.js';
import { parseGeneratedDropIn, redactSetting } from './settings.js';
import type { Setting } from './settings.js';

export type ExplainedFile = {
  readonly path: string;
  /** In octal, such as "0644". */
  readonly mode: string;
  /** As written in the config, such as `core` or `core:core`. Defaults to root. */
  readonly owner: string;
  readonly size: number;
};

export type ExplainedStep = {
  readonly kind:
    | 'hostname'
    | 'user'
    | 'ssh-keys'
    | 'file'
    | 'unit'
    | 'drop-in'
    /** The drop-in that passes the settings of a config section, such as `etcd2`, to its service. */
    | 'settings'
    | 'mask'
    | 'enable'
    | 'command'
    /** A part of the config that cannot be applied. */
    | 'problem';
  /** The user, path or unit that the step affects. Empty if there is none. */
  readonly subject: string;
  /** A one-line, plain-text description of the step without a final period, such as "writes /etc/motd". */
  readonly words: string;
  /** The cloud-config line that causes the step. Null if the step does not come from a specific line. */
  readonly line: number | null;
  readonly file?: ExplainedFile;
  readonly settings?: readonly Setting[];
};

type StepWithContent = { readonly step: ExplainedStep; readonly bytes: Buffer | undefined };

/** Describes what the config does to a node, step by step in execution order. */
export function explainPlan(config: CloudConfig, addresses: Addresses): readonly ExplainedStep[] {
  return explainPlanWithContent(config, addresses).map(({ step }) => step);
}

/** Like `explainPlan`, but includes the content of each file, which may contain secrets. */
export function explainPlanWithContent(
  config: CloudConfig,
  addresses: Addresses,
): readonly StepWithContent[] {
  const problems: StepWithContent[] = [];
  const onFailure = ({ message }: Error): void => {
    problems.push({ step: explainProblem(message), bytes: undefined });
  };
  const steps = planCloudConfig(config, addresses, { onFailure });
  const unitInfos = collectUnitInfos(steps);
  const explained = steps.flatMap((step) => {
    const explanation = explainStep(step, unitInfos);
    if (explanation === undefined) return [];
    const bytes = step.kind === 'file' ? step.bytes : undefined;
    const description = escapeControls(explanation.words);
    return [
      {
        step: { ...explanation, words: description, line: explanation.line ?? step.line ?? null },
        bytes,
      },
    ];
  });
  return [...explained, ...explainImplicitEtcdStart(steps), ...problems];
}

/**
 * Describes the implicit start of etcd2. A Corral node starts etcd2 if the config has settings for
 * it, even if no unit entry asks for that.
 */
function explainImplicitEtcdStart(steps: readonly Step[]): readonly StepWithContent[] {
  const unit = 'etcd2.service';
  const isConfigured = steps.some(
    (step) => step.kind === 'file' && step.path.endsWith(`/${unit}.d/20-cloudinit.conf`),
  );
  const isManagedByConfig = steps.some(
    (step) =>
      (step.kind === 'mask' || step.kind === 'enable' || step.kind === 'unit-command') &&
      /^etcd2?\.service$/.test(step.unit),
  );
  if (!isConfigured || isManagedByConfig) return [];
  const description = `starts ${unit}, because the file configures it (only on Corral nodes)`;
  return [
    { step: { kind: 'command', subject: unit, words: description, line: null }, bytes: undefined },
  ];
}

type Explanation = Omit<ExplainedStep, 'line'> & { readonly line?: number | null };

/** Returns undefined if the step has no effect on a booting node. */
function explainStep(step: Step, unitInfos: UnitInfos): Explanation | undefined {
  switch (step.kind) {
    case 'hostname':
      return { kind: 'hostname', subject: step.name, words: `sets the host name to ${step.name}` };
    case 'user':
      return { kind: 'user', subject: step.user.name, words: describeUser(step.user) };
    case 'ssh-keys':
      return { kind: 'ssh-keys', subject: step.user, words: describeKeys(step.user, step.keys) };
    case 'import-keys': {
      const description = `authorizes the SSH keys of ${describeKeySource(step.from)} for ${step.user}`;
      return { kind: 'ssh-keys', subject: step.user, words: description };
    }
    case 'file':
      return explainFile(step);
    case 'update-conf':
      return explainValues('/etc/coreos/update.conf', step.values);
    case 'etc-hosts':
      return { kind: 'file', subject: '/etc/hosts', words: etcHostsDescription };
    case 'environment':
      return explainValues('/etc/environment', step.values);
    case 'mask':
      return {
        kind: 'mask',
        subject: step.unit,
        words: `masks ${step.unit}: nothing can start it`,
      };
    case 'enable':
      return { kind: 'enable', subject: step.unit, words: describeEnable(step.unit, unitInfos) };
    case 'unit-command':
      return {
        kind: 'command',
        subject: step.unit,
        words: describeCommand(step.command, step.unit),
      };
    case 'note':
    case 'problem':
      return explainProblem(step.text);
    // Omit unmask steps, which have no effect at boot: they target /run, which starts out empty.
    case 'unmask':
    case 'daemon-reload':
    // Omit these steps too, because they come only from a provider's network configuration.
    case 'take-down':
    case 'load-module':
      return undefined;
    default:
      return step satisfies never;
  }
}

function explainValues(file: string, values: readonly (readonly [string, string])[]): Explanation {
  const assignments = values.map(([name, value]) => `${name}=${value}`).join(', ');
  return { kind: 'file', subject: file, words: `sets ${assignments} in ${file}` };
}

function explainFile(step: Step & { readonly kind: 'file' }): Explanation {
  const { path, bytes } = step;
  const file: ExplainedFile = { path, ...formatModeAndOwner(step), size: bytes.length };
  const unitLocation = parseUnitPath(path);
  if (unitLocation === undefined) {
    return { kind: 'file', subject: path, words: `writes ${path}`, file };
  }
  const { unit, dropIn } = unitLocation;
  if (dropIn === undefined) {
    const lifetimeSuffix = path.startsWith('/run/') ? ' until the next boot' : '';
    return { kind: 'unit', subject: unit, words: `writes unit ${unit}${lifetimeSuffix}`, file };
  }
  const settings = parseGeneratedDropIn(path, bytes.toString());
  if (settings !== undefined) {
    const redactedSettings = settings.map(redactSetting);
    return {
      kind: 'settings',
      subject: unit,
      words: `configures ${unit}`,
      file,
      settings: redactedSettings,
    };
  }
  return { kind: 'drop-in', subject: unit, words: `adds drop-in ${dropIn} to ${unit}`, file };
}

/**
 * Describes the files that the config writes for each unit, by unit name. `hasUnitFile` is false if
 * it only writes drop-ins. `hasInstall` is true if any of the files has an [Install] section.
 */
type UnitInfos = ReadonlyMap<
  string,
  { readonly hasUnitFile: boolean; readonly hasInstall: boolean }
>;

function collectUnitInfos(steps: readonly Step[]): UnitInfos {
  const unitInfos = new Map<string, { hasUnitFile: boolean; hasInstall: boolean }>();
  for (const step of steps) {
    const unitLocation = step.kind === 'file' ? parseUnitPath(step.path) : undefined;
    if (step.kind !== 'file' || unitLocation === undefined) continue;
    const info = unitInfos.get(unitLocation.unit) ?? { hasUnitFile: false, hasInstall: false };
    info.hasUnitFile ||= unitLocation.dropIn === undefined;
    info.hasInstall ||= /^[ \t]*\[Install\]/m.test(step.bytes.toString());
    unitInfos.set(unitLocation.unit, info);
  }
  return unitInfos;
}

/**
 * Describes enabling a unit, which has no effect without an [Install] section. The section can only
 * be checked if the config itself writes the unit file. (systemctl(1))
 */
function describeEnable(unit: string, unitInfos: UnitInfos): string {
  const info = unitInfos.get(unit);
  return info?.hasUnitFile === true && !info.hasInstall
    ? `enables ${unit}, which has no effect: it has no [Install] section`
    : `enables ${unit}, so it starts at boot`;
}

/**
 * Converts an error message to a step. A "line N: " prefix is removed from the message and becomes
 * the step's `line`.
 */
function explainProblem(message: string): ExplainedStep {
  const [, line, description = message] = /^line (\d+): ([^]*)$/.exec(message) ?? [];
  const lineNumber = line === undefined ? null : Number(line);
  return { kind: 'problem', subject: '', words: escapeControls(description), line: lineNumber };
}
