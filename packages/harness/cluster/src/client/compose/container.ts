// Translates a service into the body of Docker's "create container" request. Its values reach the node's Docker as
// JSON, so no shell and no unit file ever interprets them. Does no I/O.
import { parseGoDuration } from '@corral/kit';
import type { Healthcheck, Service } from './config.js';
import { listCopiedFields } from './keys.js';

export function toCreateRequest(
  service: Service,
  {
    node,
    image,
    mounts,
  }: { readonly node: string; readonly image: string; readonly mounts: readonly object[] },
): object {
  const { environment = {}, healthcheck, tmpfs = [], sysctls = {}, deploy } = service;
  const { limits = {}, reservations = {} } = deploy?.resources ?? {};
  return {
    Image: image,
    Hostname: node,
    ...copyFields(service, listCopiedFields('config')),
    // A name without a value removes that variable of the image.
    Env: Object.entries(environment).map(([name, value]) =>
      value === null ? name : `${name}=${value}`,
    ),
    StopTimeout: getStopSeconds(service),
    Healthcheck: healthcheck && toHealthConfig(healthcheck),
    HostConfig: {
      // The container has the node's address, which is where link faults apply.
      NetworkMode: 'host',
      ...copyFields(service, listCopiedFields('host')),
      ...copyFields(service, listCopiedFields('numeric-host'), Number),
      ...copyFields(limits, { memory: 'Memory', pids: 'PidsLimit' }, Number),
      ...copyFields(reservations, { memory: 'MemoryReservation' }, Number),
      NanoCpus: Math.round(Number(limits.cpus ?? service['cpus'] ?? 0) * 1e9),
      Ulimits: listUlimits(service),
      Sysctls: Object.fromEntries(Object.entries(sysctls).filter(([name]) => !isNodeSysctl(name))),
      ExtraHosts: listExtraHosts(service),
      Tmpfs: Object.fromEntries(
        tmpfs.map((text) => [text.split(':')[0], text.split(':').slice(1).join(':')]),
      ) as object,
      Mounts: mounts,
    },
  };
}

/** The container shares the node's network, so those settings have to be made on the node. */
export function isNodeSysctl(name: string): boolean {
  return name.startsWith('net.');
}

export function getStopSeconds({ stop_grace_period: period = '10s' }: Service): number {
  return Math.floor((parseGoDuration(period) ?? 0) / 1_000);
}

export function listUlimits({
  ulimits = {},
}: Service): readonly { readonly Name: string; readonly Soft: number; readonly Hard: number }[] {
  return Object.entries(ulimits).map(([Name, limit]) =>
    typeof limit === 'number'
      ? { Name, Soft: limit, Hard: limit }
      : { Name, Soft: limit.soft ?? 0, Hard: limit.hard ?? 0 },
  );
}

function copyFields(
  source: Readonly<Record<string, unknown>>,
  fields: Readonly<Record<string, string>>,
  convert = (value: unknown): unknown => value,
): object {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([key, field]) =>
      source[key] === undefined ? [] : [[field, convert(source[key])] as const],
    ),
  );
}

function toHealthConfig(check: Healthcheck): object {
  const fields = {
    interval: 'Interval',
    timeout: 'Timeout',
    start_period: 'StartPeriod',
    start_interval: 'StartInterval',
  };
  const toNanoseconds = (text: unknown): number =>
    Math.round((parseGoDuration(String(text)) ?? 0) * 1e6);
  return {
    Test: check.disable === true ? ['NONE'] : check.test,
    Retries: check.retries,
    ...copyFields(check, fields, toNanoseconds),
  };
}

/** Depending on its version, Compose prints a map, NAME:ADDRESS or NAME=ADDRESS. */
function listExtraHosts({ extra_hosts: hosts = [] }: Service): readonly string[] {
  return Object.entries(hosts).map(([name, text]) =>
    Array.isArray(hosts) ? text.replace('=', ':') : `${name}:${text}`,
  );
}
