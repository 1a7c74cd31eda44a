// Converts a cloud-config into an ordered list of steps, without side effects. The steps are in the
// same order as in the original. (coreos-cloudinit 1.9.3, initialize/config.go)
import { posix } from 'node:path';
import { isFileName } from '@corral/units';
import type {
  EnvAssignment,
  CloudConfig,
  FileConfig,
  KeySource,
  UnitConfig,
  UserConfig,
} from '../config/cloud-config.js';
import { createContentDecoder } from '../read/content.js';
import { CloudinitError } from '../read/errors.js';
import type { NetworkdConfig } from '../netconf/index.js';
import { commandPattern, rebootStrategyPattern } from '../config/schema.js';
import type { Addresses } from '../read/substitute.js';
import { environmentVariables } from '../read/substitute.js';

export type Step = StepAction & {
  /** The config line that causes this step. Absent if the step does not come from a specific line. */
  readonly line?: number;
};

type StepAction =
  /** Changes nothing, and logs a line that explains why something is skipped. */
  | { readonly kind: 'note'; readonly text: string }
  /** Changes nothing, and reports a part of the config that cannot be applied. */
  | { readonly kind: 'problem'; readonly text: string }
  | { readonly kind: 'hostname'; readonly name: string }
  | { readonly kind: 'user'; readonly user: UserConfig }
  | { readonly kind: 'ssh-keys'; readonly user: string; readonly keys: readonly string[] }
  | { readonly kind: 'import-keys'; readonly user: string; readonly from: KeySource }
  | {
      readonly kind: 'file';
      readonly path: string;
      readonly bytes: Buffer;
      readonly mode: number;
      readonly owner: string;
    }
  /** Sets variables in the existing update.conf, or in a copy of the template that ships with CoreOS. */
  | { readonly kind: 'update-conf'; readonly values: readonly (readonly [string, string])[] }
  | { readonly kind: 'etc-hosts' }
  | { readonly kind: 'environment'; readonly values: readonly (readonly [string, string])[] }
  | { readonly kind: 'mask'; readonly path: string; readonly unit: string }
  | { readonly kind: 'unmask'; readonly path: string; readonly unit: string }
  | { readonly kind: 'enable'; readonly unit: string; readonly runtime: boolean }
  | { readonly kind: 'daemon-reload' }
  | { readonly kind: 'unit-command'; readonly unit: string; readonly command: string }
  | NetworkStep;

const restartNetworkd: Step = {
  kind: 'unit-command',
  unit: 'systemd-networkd.service',
  command: 'restart',
};
const emptyNetworkConfig: NetworkdConfig = { files: [], interfaces: [], modules: [], problems: [] };
/** Matches the names of systemd-networkd's configuration files. Unlike other units, they are never started. */
const networkUnitPattern = /\.(network|netdev|link)$/;

/** The fields of `CloudConfig` that `generatedFilePlanners` plans. */
type FileField = 'oem' | 'update' | 'flannel' | 'manageEtcHosts';
/** The fields of `CloudConfig` that `collectUnits` plans. */
type UnitField = 'units' | 'etcd' | 'etcd2' | 'isForOldEtcd' | 'fleet' | 'locksmith' | 'update';

type PlanOptions = {
  /**
   * Called for each config item that cannot be planned, after which planning continues. If omitted,
   * the first error is thrown.
   */
  readonly onFailure?: ((failure: CloudinitError) => void) | undefined;
  /** The network configuration from the cloud provider. */
  readonly network?: NetworkdConfig | undefined;
};

/**
 * Returns the steps that apply the config, in order. Throws a CloudinitError (E_APPLY) for an item
 * that cannot be planned, unless `onFailure` is set.
 */
export function planCloudConfig(
  config: CloudConfig,
  addresses: Addresses,
  { onFailure, network = emptyNetworkConfig }: PlanOptions = {},
): Step[] {
  const { hostname, users, sshAuthorizedKeys: keys, writeFiles, lines, ...rest } = config;
  // Check at compile time that every field of CloudConfig is planned. A type error here names the missing
  // field.
  rest satisfies {
    [Field in keyof typeof rest]: Field extends
      | FileField
      | UnitField
      | 'discovery'
      | 'disablesStrictReconfigCheck'
      ? unknown
      : never;
  };
  const steps: Step[] = [];
  if (hostname !== '') {
    steps.push(...withLine(lines.get('hostname'), [{ kind: 'hostname', name: hostname }]));
  }
  steps.push(...users.flatMap((user) => withLine(user.line, planUser(user))));
  if (keys.length > 0) {
    steps.push(
      ...withLine(lines.get('ssh_authorized_keys'), [{ kind: 'ssh-keys', user: 'core', keys }]),
    );
  }
  const decode = createContentDecoder();
  const filePlanners = writeFiles.map(
    (file) => () => withLine(file.line, [planFile(file, decode)]),
  );
  for (const planItem of [...filePlanners, ...generatedFilePlanners(config)]) {
    steps.push(...tryPlan(planItem, onFailure));
  }
  const writesEnvironmentFile = writeFiles.some(
    (file) => posix.normalize(file.path) === '/etc/environment',
  );
  const values = environmentVariables(addresses);
  if (!writesEnvironmentFile && values.length > 0) steps.push({ kind: 'environment', values });
  steps.push(...network.problems.map((text): Step => ({ kind: 'problem', text })));
  if (network.files.length > 0) steps.push(...planNetworkPreparation(network), restartNetworkd);
  steps.push(...planUnits([...collectUnits(config), ...networkUnits(network)], onFailure));
  // Import keys last, so that an unresponsive key server delays no other step.
  steps.push(...users.flatMap((user) => withLine(user.line, planKeyImports(user))));
  return steps;
}

/**
 * Tags the steps with the config line that causes them. If `line` is 0 or undefined, the steps are
 * left untagged.
 */
function withLine(line: number | undefined, steps: readonly Step[]): Step[] {
  return steps.map((step) => (line === undefined || line === 0 ? step : { line, ...step }));
}

/** Plans one config item. If `onFailure` is set, an invalid item is reported and does not affect the others. */
function tryPlan(planItem: () => Step[], onFailure: PlanOptions['onFailure']): Step[] {
  try {
    return planItem();
  } catch (error) {
    if (onFailure === undefined || !(error instanceof CloudinitError)) throw error;
    onFailure(error);
    return [];
  }
}

function planUser(user: UserConfig): Step[] {
  if (user.name === '') {
    return [{ kind: 'note', text: "User object has no 'name' field, skipping" }];
  }
  const steps: Step[] = [{ kind: 'user', user }];
  if (user.sshAuthorizedKeys.length > 0) {
    steps.push({ kind: 'ssh-keys', user: user.name, keys: user.sshAuthorizedKeys });
  }
  return steps;
}

function planKeyImports({ name, keySources }: UserConfig): Step[] {
  if (name === '') return [];
  return keySources.map((from) => ({ kind: 'import-keys', user: name, from }));
}

function planFile(file: FileConfig, decode: ReturnType<typeof createContentDecoder>): Step {
  const path = posix.normalize(`/${file.path}`);
  if (path.endsWith('/')) {
    const location = `line ${file.line}: "${file.path}"`;
    throw createApplyError(`${location} is not a file path. Use path: /DIR/NAME`);
  }
  const decoded = decode(file.content, file.encoding);
  if (!decoded.ok) throw createApplyError(`Unable to decode ${file.path} (${decoded.reason})`);
  const permissions = file.permissions === '' ? '0644' : file.permissions;
  if (!/^[0-7]{1,10}$/.test(permissions)) {
    throw createApplyError(
      `Unable to parse file permissions "${permissions}" as integer (${file.path})`,
    );
  }
  const mode = parseInt(permissions, 8) & 0o777;
  return { kind: 'file', path, bytes: decoded.bytes, mode, owner: file.owner };
}

/**
 * Returns one planning function for each file that is generated from a config section, such as
 * /etc/oem-release. They are separate so that an invalid section does not affect the others.
 */
function generatedFilePlanners(config: Pick<CloudConfig, FileField | 'lines'>): (() => Step[])[] {
  const { oem, update, flannel, manageEtcHosts, lines } = config;
  const withLineOfKey = (key: string, steps: readonly Step[]): Step[] =>
    withLine(lines.get(key), steps);
  const flannelOptions = flannel.map(({ variable, value }) => `${variable}=${value}`).join('\n');
  return [
    () =>
      oem.has('id')
        ? withLineOfKey('coreos.oem', [textFileStep('/etc/oem-release', formatOemRelease(oem))])
        : [],
    () => withLineOfKey('coreos.update', planUpdate(update)),
    () => {
      if (manageEtcHosts === '') return [];
      if (manageEtcHosts !== 'localhost')
        throw createApplyError('Invalid option to manage_etc_hosts');
      return withLineOfKey('manage_etc_hosts', [{ kind: 'etc-hosts' }]);
    },
    () =>
      flannelOptions === ''
        ? []
        : withLineOfKey('coreos.flannel', [
            textFileStep('/run/flannel/options.env', flannelOptions),
          ]),
  ];
}

function planUpdate(update: ReadonlyMap<string, string>): Step[] {
  if (update.size === 0) return [];
  const strategy = update.get('reboot_strategy');
  if (strategy !== undefined && !rebootStrategyPattern.test(strategy)) {
    throw createApplyError(
      `invalid value "${strategy}" for option "RebootStrategy" (valid options: ` +
        `"${rebootStrategyPattern.source}")`,
    );
  }
  const values = [...update].map(([key, value]) => [key.toUpperCase(), value] as const);
  return [{ kind: 'update-conf', values }];
}

function planUnits(units: readonly UnitConfig[], onFailure: PlanOptions['onFailure']): Step[] {
  const installSteps: Step[] = [];
  const commandSteps: Step[] = [];
  for (const unit of units) {
    installSteps.push(...tryPlan(() => withLine(unit.line, planUnitInstall(unit)), onFailure));
    commandSteps.push(...tryPlan(() => withLine(unit.line, planUnitCommand(unit)), onFailure));
  }
  if (installSteps.some(({ kind }) => kind === 'file'))
    installSteps.push({ kind: 'daemon-reload' });
  if (units.some(({ name }) => networkUnitPattern.test(name))) {
    installSteps.push(restartNetworkd);
  }
  return [...installSteps, ...commandSteps];
}

function planUnitInstall(unit: UnitConfig): Step[] {
  if (unit.name === '') return [{ kind: 'note', text: 'Skipping unit without name' }];
  validateUnitNames(unit);
  const steps: Step[] = [];
  const isNetwork = networkUnitPattern.test(unit.name);
  const base = unit.runtime ? '/run' : '/etc';
  const path = `${base}/systemd/${isNetwork ? 'network' : 'system'}/${unit.name}`;
  if (unit.content !== '') steps.push(textFileStep(path, unit.content));
  for (const dropIn of unit.dropIns) {
    if (dropIn.name === '' || dropIn.content === '') continue;
    steps.push(
      ...withLine(dropIn.line, [textFileStep(`${path}.d/${dropIn.name}`, dropIn.content)]),
    );
  }
  if (unit.mask) steps.push({ kind: 'mask', path, unit: unit.name });
  else if (unit.runtime) steps.push({ kind: 'unmask', path, unit: unit.name });
  if (unit.enable && isNetwork) {
    const text = `Skipping enable for network-like unit "${unit.name}"`;
    steps.push({ kind: 'note', text });
  } else if (unit.enable) {
    steps.push({ kind: 'enable', unit: unit.name, runtime: unit.runtime });
  }
  return steps;
}

function planUnitCommand(unit: UnitConfig): Step[] {
  const { name, command, line } = unit;
  if (command === '' || !isFileName(name) || networkUnitPattern.test(name)) return [];
  if (!commandPattern.test(command)) {
    throw createApplyError(
      `line ${line}: unit "${name}": Unsupported systemd command "${command}"`,
    );
  }
  return [{ kind: 'unit-command', unit: name, command }];
}

/**
 * Rejects unit and drop-in names that contain a slash. Such a name could point outside the unit
 * directory, and masking the unit would delete the file there.
 */
function validateUnitNames(unit: UnitConfig): void {
  const location = `line ${unit.line}: unit "${unit.name}"`;
  if (!isFileName(unit.name)) {
    throw createApplyError(`${location}: a unit's name must be a file name without "/"`);
  }
  for (const { name } of unit.dropIns) {
    if (name === '' || isFileName(name)) continue;
    throw createApplyError(`${location}: the drop-in "${name}" needs a file name without "/"`);
  }
}

/**
 * Returns all units to install, in this order:
 * - the units listed in the config
 * - the units with drop-ins for the etcd, fleet and locksmith settings
 * - the units that the `update` section restarts or stops
 * Units with the same name are not merged.
 */
function collectUnits(config: Pick<CloudConfig, UnitField | 'lines'>): UnitConfig[] {
  const sectionLine = (section: string): number => config.lines.get(`coreos.${section}`) ?? 0;
  const units = [
    ...config.units.map((unit) => (config.isForOldEtcd ? redirectToEtcd2(unit) : unit)),
    implicitUnit('etcd.service', config.etcd, sectionLine('etcd')),
    implicitUnit(
      'etcd2.service',
      config.etcd2,
      sectionLine(config.isForOldEtcd ? 'etcd' : 'etcd2'),
    ),
    implicitUnit('fleet.service', config.fleet, sectionLine('fleet')),
    implicitUnit('locksmithd.service', config.locksmith, sectionLine('locksmith')),
  ];
  const strategy = config.update.get('reboot_strategy');
  const defaults = {
    enable: false,
    content: '',
    dropIns: [],
    mask: false,
    line: sectionLine('update'),
  };
  if (strategy !== undefined && rebootStrategyPattern.test(strategy)) {
    const isOff = strategy === 'off';
    units.push({
      ...defaults,
      name: 'locksmithd.service',
      runtime: true,
      command: isOff ? 'stop' : 'restart',
      mask: isOff,
    });
  }
  if (config.update.has('group') || config.update.has('server')) {
    units.push({ ...defaults, name: 'update-engine.service', runtime: false, command: 'restart' });
  }
  return units;
}

/**
 * Replaces the stock etcd.service with etcd2.service, because Corral has no etcd 0.4. The etcd 0.4
 * settings have already been translated for etcd2.
 */
function redirectToEtcd2(unit: UnitConfig): UnitConfig {
  const wantsStockUnit = !unit.mask && unit.command !== 'stop' && unit.content === '';
  return unit.name === 'etcd.service' && wantsStockUnit ? { ...unit, name: 'etcd2.service' } : unit;
}

function implicitUnit(name: string, options: readonly EnvAssignment[], line: number): UnitConfig {
  const lines = options.map(({ variable, value }) => `Environment="${variable}=${value}"\n`);
  const content = lines.length === 0 ? '' : `[Service]\n${lines.join('')}`;
  const dropIns = [{ name: '20-cloudinit.conf', content }];
  const defaults = { enable: false, content: '', command: '', mask: false, line };
  return { ...defaults, name, runtime: true, dropIns };
}

function formatOemRelease(oem: ReadonlyMap<string, string>): string {
  const value = (key: string): string => oem.get(key) ?? '';
  const quoted = (key: string): string => JSON.stringify(value(key));
  return (
    `ID=${value('id')}\nVERSION_ID=${value('version_id')}\nNAME=${quoted('name')}\n` +
    `HOME_URL=${quoted('home_url')}\nBUG_REPORT_URL=${quoted('bug_report_url')}\n`
  );
}

function textFileStep(path: string, content: string): Step {
  return { kind: 'file', path, bytes: Buffer.from(content), mode: 0o644, owner: '' };
}

function createApplyError(message: string): CloudinitError {
  return new CloudinitError('E_APPLY', message);
}

/**
 * Steps that prepare the machine for the cloud provider's network configuration. They run before
 * its network units are installed. (coreos-cloudinit 1.9.3, system/networkd.go)
 */
type NetworkStep =
  /** An existing interface must be taken down, because it keeps its old settings while it is up. */
  | { readonly kind: 'take-down'; readonly name: string }
  | { readonly kind: 'load-module'; readonly name: string; readonly options: readonly string[] };

function planNetworkPreparation({ interfaces, modules }: NetworkdConfig): NetworkStep[] {
  return [
    ...interfaces.map((name) => ({ kind: 'take-down', name }) as const),
    ...modules.map((module) => ({ kind: 'load-module', ...module }) as const),
  ];
}

function networkUnits({ files }: NetworkdConfig): UnitConfig[] {
  const defaults = { runtime: true, enable: false, command: '', mask: false, dropIns: [], line: 0 };
  return files.map((file) => ({ ...defaults, ...file }));
}
