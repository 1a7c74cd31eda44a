// Connects directly to the registry in etcd, for --driver=etcd.
import { EtcdClient, defaultEndpoints } from '@corral/etcd-client';
import { jsonLogger, redirectEndpoints } from '@corral/kit';
import type { ClientTls } from '@corral/kit';
import { Registry } from '../../registry/registry.js';
import type { Flags } from '../cli/command-line.js';
import type { Io } from '../cli/context.js';
import type { FleetDriver } from '../drivers/driver.js';
import { RegistryDriver } from '../drivers/registry-driver.js';

export function connectRegistry(
  flags: Flags,
  io: Io,
  readTls: () => Partial<ClientTls>,
): FleetDriver {
  const { endpoints, dialMap, ignoresTlsFiles } = redirectEndpoints(
    (flags.given('endpoint') ?? defaultEndpoints).split(','),
    io.environment,
    (text) => io.stderr(`WARNING: ${text}\n`),
  );
  const trace = flags.isOn('debug') ? io.stderr : (): undefined => undefined;
  const timeoutMs = flags.number('request-timeout') * 1_000;
  const etcd = new EtcdClient({
    endpoints,
    rounds: 1,
    headerTimeoutMs: timeoutMs,
    dialMap,
    ...(ignoresTlsFiles ? {} : readTls()),
    onRequest: (endpoint, { method, path }) => trace(`${method} ${endpoint}${path}\n`),
  });
  const logger = jsonLogger({ clock: io.clock, write: trace });
  const prefix = flags.text('etcd-key-prefix');
  return new RegistryDriver(new Registry({ etcd, prefix, logger }), etcd);
}
