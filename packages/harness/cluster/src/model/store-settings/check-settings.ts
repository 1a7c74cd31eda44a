// Validates `--set` options with the code that will read them, and warns about settings that have
// no effect, also in cloud-configs. Does no I/O.
import { ClusterError, advise, nearestName } from '@corral/kit';
import type { Remedy, Suggestion } from '@corral/kit';
import { resolveSettingName, flagToEnvVar } from '@corral/kv-raft/settings';
import { getUserData, locateSetting } from '../plan/cloud-config.js';
import type { ClusterPlan, ClusterSpec, NodePlan, PlanWarning } from '../plan/cluster-plan.js';
import { installedValidators, selectValidators } from '../plan/validators.js';
import type { OptionValidator, Validators, WithValidators } from '../plan/validators.js';
import {
  mergeOptions,
  normalizeOptionName,
  selectSettings,
  services,
  splitSettingName,
  toVariables,
} from './component-options.js';
import type { Service, Setting } from './component-options.js';
import { defaultsVariable } from './defaults-setting.js';
import {
  findChangedSettings,
  formatSetOptions,
  requestedSettings,
  toFlagEntries,
  disablesV2,
} from './requested-settings.js';
import type { Settings } from './requested-settings.js';
import { storeFileVariables, storeSettings, storeVariables } from './store-settings.js';
import { nodeUrls } from './store-urls.js';
import { servesV3 } from './v3-setting.js';
import { optionError } from '../plan/option-error.js';

type SettingsSpec = Pick<ClusterSpec, 'set' | 'store' | 'replace' | 'from'> & WithValidators;

const cloudConfigAdvice = advise(
  'set it in a cloud-config',
  'omit it: corral run and corral try do not support this setting',
);

type CheckContext = {
  readonly spec: SettingsSpec;
  /** The nodes of the existing cluster. The list is empty for a new cluster. */
  readonly nodes: readonly NodePlan[];
  /**
   * Throws the error for a setting that the program does not know, unless the user is removing a stored
   * setting.
   */
  readonly rejectUnknown: (programName: string, nearest: string | undefined) => void;
};

/**
 * Throws ClusterError E_CONFIG if a `--set` option has an invalid name or value. For a real etcd,
 * names are checked separately by `checkSettingNames`.
 */
export function checkSettings(
  spec: SettingsSpec,
  formatCommand: FormatCommand,
  existing?: ClusterPlan,
): void {
  const { set = {} } = spec;
  const stored = (existing && requestedSettings(existing)) ?? {};
  const changes = existing === undefined ? [] : findChangedSettings(set, existing);
  for (const setting of toFlagEntries(set)) {
    const [name, value] = setting;
    // Skip unchanged options. A stored option may have been valid only for development code that is now gone,
    // and it must not block later commands.
    if (stored[name] === value) continue;
    const isRemoval = value === '' && changes.some((change) => change.name === name);
    const rejectUnknown: CheckContext['rejectUnknown'] = (etcdName, nearest) => {
      if (!isRemoval)
        throw unknownSettingError(spec, setting, { etcdName, nearest }, formatCommand);
    };
    if (/[\r\n\0]/.test(value))
      throw settingError([name, JSON.stringify(value)], 'must be a single line');
    const check = isEtcdSetting(setting) ? checkEtcdSetting : checkServiceOption;
    check(setting, { spec, nodes: existing?.nodes ?? [], rejectUnknown });
  }
}

function isEtcdSetting(setting: Setting): boolean {
  return selectSettings([setting], 'store', 'proxy').length > 0;
}

function listNodesReadingSetting(name: string, nodes: readonly NodePlan[]): readonly NodePlan[] {
  const role = splitSettingName(name).component === 'proxy' ? 'worker' : 'central';
  return nodes.filter((node) => node.role === role);
}

function listValidators(spec: WithValidators, nodes: readonly NodePlan[]): readonly Validators[] {
  return nodes.length === 0
    ? [selectValidators(spec)]
    : nodes.map((node) => selectValidators(spec, node));
}

/**
 * Checks the name and value of an etcd setting. Nodes may run different code, and a name is valid if any of
 * them knows it, because the other nodes ignore the variable.
 */
function checkEtcdSetting(
  [name, value]: Setting,
  { spec, nodes, rejectUnknown }: CheckContext,
): void {
  const { store = 'corral' } = spec;
  const { component, option } = splitSettingName(name);
  const readers = listNodesReadingSetting(name, nodes);
  const validators = listValidators(spec, readers.length === 0 ? nodes : readers);
  const results = validators.map(({ etcd2 }) => etcd2.checkSetting(option, value, store));
  for (const result of results) {
    if (result.kind === 'wrong') throw settingError([name, value], `must be ${result.wanted}`);
    if (result.kind === 'own') {
      throw settingError([name, value], 'this setting is different for each member', [
        cloudConfigAdvice,
      ]);
    }
  }
  // Reject an empty value for `defaults`. The member would read it as version 2.3, which is not the default of
  // a new cluster.
  if (flagToEnvVar(name) === defaultsVariable && value === '' && store === 'corral') {
    throw settingError([name, value], 'must be 3.6 or 2.3', [
      'set a version: --set defaults=3.6',
      'omit it when you create a cluster',
    ]);
  }
  if (name === 'enable-v3' && value !== 'true' && store === 'corral') {
    const reason = 'must be true: the v3 API can only be disabled in a cloud-config';
    throw settingError([name, value], reason, [cloudConfigAdvice]);
  }
  if (disablesV2([name, value]) && store === 'corral') {
    const reason =
      'a cluster always serves the v2 API, because the boot, fleet, locksmith and flannel use it';
    throw settingError([name, value], reason, [
      'omit it',
      'use a real etcd, which supports it: --store etcd',
      'run a standalone member without v2: etcd --data-dir DIRECTORY',
    ]);
  }
  if (store === 'etcd' || !results.every((result) => result.kind === 'unknown')) return;
  const nearest = results.find((result) => result.nearest !== undefined)?.nearest;
  if (component === 'store') {
    rejectUnknown('etcd', nearest);
    return;
  }
  const prefixed = `proxy-${option}`;
  const lacksPrefix = validators.some(
    ({ etcd2 }) => etcd2.checkSetting(prefixed, '', store).kind !== 'unknown',
  );
  rejectUnknown(
    'etcd',
    lacksPrefix ? prefixed : nearest && normalizeOptionName(`proxy.${nearest}`),
  );
}

/**
 * Returns the validators for a service's options: those of its development code, or else the installed one. An
 * option is valid if any of them accepts it. `corral dev` skips the nodes that do not run the service, so the
 * older code on those nodes must not reject an option.
 */
function listServiceValidators(
  { program, unit }: Service,
  spec: WithValidators,
  nodes: readonly NodePlan[],
): readonly OptionValidator[] {
  const installed = installedValidators[program];
  const devValidators = listValidators(spec, unit === undefined ? [] : nodes)
    .map((validators) => validators[program])
    .filter((validator) => validator !== installed);
  return devValidators.length === 0 ? [installed] : [...new Set(devValidators)];
}

function checkServiceOption(setting: Setting, { spec, nodes, rejectUnknown }: CheckContext): void {
  const { component, option } = splitSettingName(setting[0]);
  const service = services.get(component);
  if (service === undefined) {
    const prefixes = ['proxy', ...services.keys()].join(', ');
    throw settingError(setting, `unknown component "${component}"; the components are ${prefixes}`);
  }
  const { program, unit, reservedPattern } = service;
  if (reservedPattern.test(option)) {
    throw settingError(setting, "the cluster's own configuration depends on this option", [
      unit === undefined
        ? 'run a service of your own: discovery-service --help'
        : cloudConfigAdvice,
    ]);
  }
  const names = listServiceValidators(service, spec, nodes).flatMap(
    ({ optionNames }) => optionNames,
  );
  if (names.includes(option)) return;
  const nearest = nearestName(option, names);
  rejectUnknown(program, nearest && `${component}.${nearest}`);
}

/** A service's options may depend on each other and on the cloud-config, so they are checked together. */
function checkServiceValues(nodes: readonly NodePlan[], spec: SettingsSpec): void {
  for (const [component, service] of services) {
    const options = mergeOptions({}, selectSettings(toFlagEntries(spec.set ?? {}), component));
    if (Object.keys(options).length === 0) continue;
    const variables = toVariables(Object.entries(options));
    const sections = [{}, ...nodes.map((node) => readSection(node, component))];
    // Prefer the validators that know all the options, because a validator accepts any value for an unknown
    // option.
    const candidates = listServiceValidators(service, spec, nodes);
    const readers = candidates.filter(({ optionNames }) =>
      Object.keys(options).every((name) => optionNames.includes(splitSettingName(name).option)),
    );
    const problems = (readers.length === 0 ? candidates : readers).flatMap(({ checkOptions }) =>
      sections.map((section) => checkOptions({ ...section, ...variables })),
    );
    if (problems.includes(undefined)) continue;
    const reason = `${service.program} would not start: ${problems[0] ?? ''}`;
    const [first = []] = Object.entries(options);
    throw new ClusterError('E_CONFIG', `${formatSetOptions(options).join(' ')}: ${reason}`, {
      option: { flag: 'set', value: first.join('='), reason },
    });
  }
}

function readSection(node: NodePlan, component: string): Readonly<Record<string, string>> {
  const data = getUserData(node);
  const section = (['fleet', 'locksmith', 'flannel'] as const).find((name) => name === component);
  if (data.kind !== 'cloud-config' || section === undefined) return {};
  return Object.fromEntries(data.config[section].map(({ variable, value }) => [variable, value]));
}

/**
 * Throws ClusterError E_CONFIG if a `--set` name is not among `flags`, the flags that an etcd
 * binary supports. `etcdName` identifies that binary in the message.
 */
export function checkSettingNames(
  spec: ClusterSpec,
  { flags, etcdName }: { readonly flags: readonly string[]; readonly etcdName: string },
  formatCommand: FormatCommand,
): void {
  const invalid = toFlagEntries(spec.set ?? {})
    .filter(isEtcdSetting)
    .find(([name]) => !flags.includes(splitSettingName(name).option));
  if (invalid === undefined) return;
  throw unknownSettingError(
    spec,
    invalid,
    { nearest: nearestName(invalid[0], flags), etcdName },
    formatCommand,
  );
}

type FormatCommand = (set: Settings) => Remedy | Suggestion;

function unknownSettingError(
  { set = {} }: SettingsSpec,
  invalid: Setting,
  { nearest, etcdName }: { readonly nearest: string | undefined; readonly etcdName: string },
  formatCommand: FormatCommand,
): ClusterError {
  const reason = `${etcdName} has no such setting`;
  if (nearest === undefined) return settingError(invalid, reason);
  const otherSettings = toFlagEntries(set).filter(([name]) => name !== invalid[0]);
  const correctedCommand = formatCommand(
    Object.fromEntries([...otherSettings, [nearest, invalid[1]]]),
  );
  return settingError(invalid, `${reason}; did you mean ${nearest}?`, [correctedCommand]);
}

function settingError(
  [name, value]: Setting,
  reason: string,
  remedies?: readonly (Remedy | Suggestion)[],
) {
  return optionError('set', `${name}=${value}`, reason, remedies);
}

/**
 * Returns a warning, with the reason, for each setting that has no effect. Throws ClusterError
 * E_CONFIG for settings with which a member or a service would not start.
 */
export function validateSettings(
  nodes: readonly NodePlan[],
  spec: SettingsSpec,
): readonly PlanWarning[] {
  const { set = {} } = spec;
  checkServiceValues(nodes, spec);
  const members = nodes.filter(({ role }) => role === 'central');
  const warnings = toFlagEntries(set)
    .filter(isEtcdSetting)
    .flatMap(([name, value]) => {
      const reason = explainNoEffect([name, value], listNodesReadingSetting(name, nodes), spec);
      return reason === undefined
        ? []
        : [{ text: `--set ${name}=${value} has no effect: ${reason}` }];
    });
  return [...warnings, ...members.flatMap((node) => validateMemberSettings(node, spec))];
}

function explainNoEffect(
  [name, value]: Setting,
  nodes: readonly NodePlan[],
  spec: SettingsSpec,
): string | undefined {
  const { store = 'corral', from } = spec;
  const { component, option } = splitSettingName(name);
  const { checkSetting, needsV3 } = selectValidators(spec, nodes[0]).etcd2;
  const result = checkSetting(option, value, store);
  if (result.kind === 'idle') return result.why;
  const nodesLackingSetting = nodes.filter(
    (node) =>
      selectValidators(spec, node).etcd2.checkSetting(option, value, store).kind === 'unknown',
  );
  if (nodesLackingSetting.length > 0 && store === 'corral' && value !== '')
    return `the etcd on ${nodesLackingSetting.map((node) => node.name).join(' ')} has no such setting`;
  if (component === 'proxy') {
    if (nodes.length === 0) return 'only workers read it, and the cluster has none';
    if (store === 'etcd' && (spec.replace?.proxy ?? spec.replace?.['kv-raft']) === undefined)
      return "the workers run etcd's gRPC proxy";
    return needsV3(option) ? 'only members read it' : undefined;
  }
  if (name === 'bump-revision' && from === undefined)
    return 'it only applies to data imported with --from';
  const urls = nodes.map(nodeUrls).flatMap(({ client, peer }) => [...client, ...peer]);
  if (tlsSettingPattern.test(name) && !urls.some((url) => url.startsWith('https:'))) {
    return 'no member listens on an https URL. Set the URLs in a cloud-config';
  }
  return store === 'corral' && needsV3(name) && !servesV3({ nodes }) ? needsV3Reason : undefined;
}

const tlsSettingPattern =
  /^((peer-)?(auto-tls|client-cert-auth)|tls-.*|cipher-suites|self-signed-.*)$/;
const needsV3Reason = 'the members read it only when they serve the v3 API';

/**
 * How many variables get a line number in warnings. The limit exceeds the number of etcd settings,
 * and is needed because each lookup scans the entire file.
 */
const lineLookupsMax = 250;

function validateMemberSettings(node: NodePlan, spec: SettingsSpec): readonly PlanWarning[] {
  const { set = {}, store = 'corral' } = spec;
  const { checkSetting, findContradiction, needsV3 } = selectValidators(spec, node).etcd2;
  const fileVariables = storeFileVariables(node);
  const requested = toVariables(selectSettings(toFlagEntries(set), 'store'));
  const memberVariables = new Map([...storeSettings(node).variables, ...fileVariables]);
  const etcdVariables = [...memberVariables].filter(([variable]) => variable.startsWith('ETCD_'));
  const warnings = etcdVariables.flatMap(([variable, value], i): readonly PlanWarning[] => {
    const location = i < lineLookupsMax ? locateSetting(node, variable) : node.cloudConfig.file;
    const setting = `${location} ${variable}=${value}`;
    if (requested[variable] !== undefined) {
      return fileVariables.has(variable) ? [{ text: `${setting} overrides --set` }] : [];
    }
    const result = checkSetting(resolveSettingName(variable), value, store);
    switch (result.kind) {
      case 'idle':
        return [{ text: `${setting} has no effect: ${result.why}` }];
      case 'unknown': {
        if (store === 'etcd') return [];
        const { nearest } = result;
        const suggestion = nearest === undefined ? '' : `; did you mean ${flagToEnvVar(nearest)}?`;
        return [{ text: `${setting} has no effect: etcd has no such variable${suggestion}` }];
      }
      case 'wrong':
        throw new ClusterError('E_CLOUD_CONFIG', `${setting}: must be ${result.wanted}`);
      case 'own':
        return [];
      case 'counts': {
        const isRead =
          store === 'etcd' || !needsV3(resolveSettingName(variable)) || servesV3({ nodes: [node] });
        return isRead ? [] : [{ text: `${setting} has no effect: ${needsV3Reason}` }];
      }
    }
  });
  const reason = findContradiction(new Map([...(storeVariables(node) ?? []), ...fileVariables]));
  if (reason === undefined) return warnings;
  throw new ClusterError('E_CONFIG', `the store on ${node.name} would not start: ${reason}`);
}
