// Finds everything in a Compose project that Corral would not honor.
import { statSync } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';
import type { ComposePlan } from '../../model/plan/compose-plan.js';
import { nodeCapabilities } from '../../nodes/docker/container/node-container.js';
import { countReplicas, expandPortRange, listFiles, listServices } from './config.js';
import type { ComposeConfig, Service, Volume } from './config.js';
import { getTreatment, noDevices, noDocker } from './keys.js';

/** A finding with a `remedy` is an error, and any other is a warning. No finding may quote an environment value. */
type Finding = { readonly key: string; readonly reason: string; readonly remedy?: string };

const availableCapabilities: readonly string[] = [
  ...nodeCapabilities,
  ...'CHOWN DAC_OVERRIDE FOWNER FSETID KILL NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  ),
];

/** Returns one line for each finding, which starts with all services that have it. */
export function listFindings(
  config: ComposeConfig,
  stored?: ComposePlan,
): {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
} {
  const [errors, warnings] = [new Map<string, Set<string>>(), new Map<string, Set<string>>()];
  const hasOldLayout = stored !== undefined && stored.layout < 3;
  for (const [name, service] of listServices(config)) {
    const findings = [
      ...checkKeys(service),
      ...checkNetworks(config, service),
      ...checkPorts(config, service),
      ...(service.volumes ?? []).flatMap(
        (volume) => checkVolume(config, volume, hasOldLayout) ?? [],
      ),
      ...checkFiles(config, service),
    ];
    for (const { key, reason, remedy } of findings) {
      const [lines, text] =
        remedy === undefined
          ? [warnings, `${key}: ${reason}`]
          : [errors, `${key}: ${reason}; ${remedy}`];
      lines.getOrInsert(text, new Set()).add(name);
    }
  }
  const format = (lines: typeof errors) =>
    [...lines].map(([text, names]) => `${[...names].join(', ')}: ${text}`);
  return { errors: format(errors), warnings: format(warnings) };
}

function* checkKeys(service: Service): Generator<Finding> {
  const { cap_add: capabilities = [], security_opt: securityOptions = [], deploy } = service;
  for (const key of listOtherKeys(service, [])) {
    const treatment = getTreatment(key, service[key]);
    if (treatment.kind === 'rejected') yield { key, ...treatment };
    if (treatment.kind === 'ignored') yield { key, reason: `ignored, because ${treatment.reason}` };
  }
  // Compose itself ignores the other parts of `deploy`, which are for Swarm.
  for (const [kind, resources] of Object.entries(deploy?.resources ?? {})) {
    for (const key of listOtherKeys(resources, ['cpus', 'memory', 'pids']))
      yield { key: `deploy.resources.${kind}.${key}`, ...noDevices };
  }
  for (const name of capabilities) {
    if (!availableCapabilities.includes(name.toUpperCase().replace(/^CAP_/, '')))
      yield { key: `cap_add ${name}`, reason: 'a node lacks this capability', remedy: 'remove it' };
  }
  for (const option of securityOptions) {
    if (!/^(no-new-privileges|label[:=]disable$|(seccomp|apparmor)[:=]unconfined$)/.test(option))
      yield {
        key: `security_opt ${option}`,
        reason: "a node lacks the host's security profiles",
        remedy: 'remove it',
      };
  }
  if (!/^(no|always|unless-stopped|on-failure(:\d+)?)$/.test(service.restart ?? 'no'))
    yield {
      key: 'restart',
      reason: 'this is not a restart policy',
      remedy: 'use "no", always, unless-stopped or on-failure',
    };
  if (/^(daily|weekly|every_)/.test(service.pull_policy ?? ''))
    yield { key: 'pull_policy', reason: 'the image is pulled only if it is missing' };
}

function* checkNetworks(config: ComposeConfig, { networks = {} }: Service): Generator<Finding> {
  const names = Object.keys(networks);
  const isSeparate = ({ networks: others }: Service): boolean =>
    others !== undefined && names.length > 0 && !names.some((name) => name in others);
  if (listServices(config).some(([, other]) => isSeparate(other)))
    yield {
      key: 'networks',
      reason: 'all services share one network, so each can reach all others',
    };
  for (const name of names) {
    for (const key of listOtherKeys(networks[name], ['aliases', 'priority', 'gw_priority']))
      yield {
        key: `networks.${name}.${key}`,
        reason: "the container has its node's interface and addresses",
        remedy: "remove it, and use the service's name in place of its address",
      };
    const { driver = 'bridge', ...network } = config.networks?.[name] ?? {};
    const settings = [
      ...(driver === 'bridge' ? [] : ['driver']),
      ...listOtherKeys(network, ['name', 'labels', 'attachable']),
    ];
    if (settings.length > 0)
      yield {
        key: `network ${name}`,
        reason: `the cluster's own network replaces it, without these settings: ${settings.join(', ')}`,
      };
  }
}

function* checkPorts(config: ComposeConfig, service: Service): Generator<Finding> {
  const allPorts = listServices(config).flatMap(([, other]) =>
    (other.ports ?? []).map((port) => ({ ...port, owner: other })),
  );
  for (const {
    target,
    published,
    protocol = 'tcp',
    host_ip: address = '0.0.0.0',
  } of service.ports ?? []) {
    if (protocol !== 'tcp') {
      yield {
        key: `port ${target}/${protocol}`,
        reason: 'only TCP ports are published, but other services reach this one',
      };
      continue;
    }
    const key = `host port ${published ?? target}`;
    const { length: count } = expandPortRange(published);
    const isShared = allPorts.some(
      ({ owner, protocol: otherProtocol = 'tcp', ...other }) =>
        otherProtocol === 'tcp' &&
        other.published === published &&
        (owner !== service || other.target !== target),
    );
    if (count === 1 && (isShared || countReplicas(service) > 1))
      yield {
        key,
        reason: 'it is needed more than once on localhost',
        remedy: 'use different host ports, or omit them',
      };
    else if (!['0.0.0.0', '127.0.0.1', '::', '::1'].includes(address))
      yield { key, reason: `it is published on localhost, and not on ${address}` };
  }
}

function checkVolume(
  config: ComposeConfig,
  volume: Volume,
  hasOldLayout: boolean,
): Finding | undefined {
  const { type, source = '', target } = volume;
  const key = `${type} ${type === 'volume' && source !== '' ? source : target}`;
  if (!['bind', 'volume', 'tmpfs'].includes(type) || volume.volume?.subpath !== undefined)
    return {
      key,
      reason: 'Corral cannot translate this kind of mount',
      remedy: 'use a whole volume, a bind mount or tmpfs',
    };
  if (source === '') return undefined;
  if (type === 'bind') return checkBind(key, volume, hasOldLayout);
  const { external, driver = 'local', driver_opts: options } = config.volumes?.[source] ?? {};
  if (driver !== 'local' || options !== undefined)
    return {
      key,
      reason: 'it has a driver or driver options, but Corral must create it',
      remedy: 'remove them, or use a bind mount',
    };
  return external === true
    ? { key, reason: 'the node gets a new volume in place of the external one' }
    : undefined;
}

function checkBind(
  key: string,
  { source = '', read_only: isReadOnly, bind }: Volume,
  hasOldLayout: boolean,
): Finding | undefined {
  const stats = tryOrUndefined(() => statSync(source));
  const isSpecial = stats !== undefined && !stats.isFile() && !stats.isDirectory();
  if (
    isSpecial ||
    /\.sock$|^\/((proc|sys|dev|var\/lib\/docker)(\/|$)|((var\/)?run\/?)?$)/.test(source)
  )
    return { key, ...noDocker };
  if (/shared|slave/.test(bind?.propagation ?? ''))
    return {
      key,
      reason: 'mounts do not propagate between the host and a node',
      remedy: 'remove the propagation',
    };
  if (stats === undefined && (bind === undefined || bind.create_host_path === false))
    return { key, reason: `${source} does not exist`, remedy: 'create it, or correct the path' };
  const sharing = hasOldLayout
    ? '; an older release created the cluster, so neither other containers nor edits in a directory reach it, until "corral up --recreate" deletes the data'
    : '';
  if (stats === undefined)
    return {
      key,
      reason: `${source} does not exist, so the node gets an empty directory${sharing}`,
    };
  return isReadOnly === true
    ? undefined
    : {
        key,
        reason: `it is writable, so the node gets a copy of ${source}, with any data in it${sharing}`,
      };
}

function* checkFiles(config: ComposeConfig, service: Service): Generator<Finding> {
  for (const { key, source, file, content, environment } of listFiles(config, service)) {
    if (file === undefined ? content !== undefined : tryOrUndefined(() => statSync(file))) continue;
    const origin = file ?? (environment && `the variable ${environment}`);
    yield origin === undefined
      ? { key: `${key} ${source}`, reason: 'it is external or empty', remedy: 'give it a file' }
      : { key: `${key} ${source}`, reason: `${origin} does not exist`, remedy: 'create it' };
  }
}

/** Leaves out extensions, and the empty values that some versions of Compose print. */
function listOtherKeys(
  object: object | null | undefined,
  known: readonly string[],
): readonly string[] {
  return Object.entries(object ?? {})
    .filter(([, value]) => !['null', 'false', '{}', '[]'].includes(JSON.stringify(value)))
    .map(([key]) => key)
    .filter((key) => !known.includes(key) && !key.startsWith('x-'));
}
