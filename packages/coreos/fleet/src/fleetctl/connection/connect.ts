// Connects fleetctl to the cluster through fleetd or etcd, either directly or over an SSH tunnel.
// The endpoint error messages match fleetctl 1.0.
import { createDialMap, dialVariable, readClientTls } from '@corral/kit';
import type { ClientTls } from '@corral/kit';
import { ApiDriver } from '../drivers/api-driver.js';
import { FleetApiClient } from '../../api/api-client.js';
import type { ApiAddress } from '../../api/api-client.js';
import type { Flags } from '../cli/command-line.js';
import type { Io } from '../cli/context.js';
import type { FleetDriver } from '../drivers/driver.js';
import type { Tunnel } from './tunnel.js';

/** Connects with the driver that the flags select. Rejects with an explanation if the endpoint is invalid. */
export async function connect(flags: Flags, io: Io, command: string): Promise<FleetDriver> {
  const [firstEndpoint = ''] = flags.text('endpoint').split(',');
  const url = parseEndpoint(firstEndpoint);
  const driver = selectDriver(flags, url);
  const readTlsIfUsed = (): Partial<ClientTls> =>
    flags.text('endpoint').includes('https:') ? readTls(flags, io) : {};
  if (driver === 'etcd') {
    if (flags.text('tunnel') !== '')
      throw new Error('--tunnel works only with fleetd, not with --driver=etcd');
    const { connectRegistry } = await import('./connect-registry.js');
    return connectRegistry(flags, io, readTlsIfUsed);
  }
  const tls = readTlsIfUsed();
  const trace = flags.isOn('debug') ? io.stderr : (): undefined => undefined;
  const tunnel = flags.text('tunnel') === '' ? undefined : await openTunnelTo(flags, io, url);
  const address: ApiAddress =
    tunnel !== undefined
      ? { socketPath: tunnel.socketPath }
      : isSocket(url)
        ? { socketPath: decodeURIComponent(url.pathname) }
        : {
            url,
            dialMap: createDialMap(io.environment[dialVariable]),
            tls,
          };
  const acceptsStale = /^(list-|cat$)/.test(command);
  const client = new FleetApiClient({ address, acceptsStale, trace });
  return new ApiDriver(client, io.signal, {
    onStale: (age) =>
      io.stderr(`WARNING: fleetd cannot reach etcd. This data is ${age} seconds old.\n`),
    onClose: () => tunnel?.close(),
  });
}

async function openTunnelTo(flags: Flags, io: Io, url: URL): Promise<Tunnel> {
  if (url.protocol === 'https:')
    throw new Error('--tunnel supports only unix:// and http:// endpoints');
  const { openTunnel } = await import('./tunnel.js');
  const port = url.port === '' ? '80' : url.port;
  const target = isSocket(url) ? decodeURIComponent(url.pathname) : `${url.hostname}:${port}`;
  return openTunnel(flags, io, target);
}

function isSocket({ protocol }: URL): boolean {
  return protocol === 'unix:' || protocol === 'file:';
}

function parseEndpoint(text: string): URL {
  if (!/^[a-z][a-z\d+.-]*:\/\//i.test(text)) {
    throw new Error(`${JSON.stringify(text)}: URL scheme undefined. Begin with unix:// or http://`);
  }
  const url = new URL(text);
  const [scheme = ''] = url.protocol.split(':');
  if (isSocket(url) && url.host !== '') {
    const [host, kind] = [JSON.stringify(url.host), JSON.stringify(scheme)];
    const hint = `A path begins with a third slash: ${scheme}:///${url.host}${url.pathname}`;
    throw new Error(`unable to connect to host ${host} with scheme ${kind}. ${hint}`);
  }
  if (isSocket(url) || scheme === 'http' || scheme === 'https') return url;
  throw new Error(`${text} must begin with unix://, http:// or https://`);
}

function selectDriver(flags: Flags, url: URL): 'API' | 'etcd' {
  const requested = flags.text('driver');
  if (requested === 'API' || requested === 'etcd') return requested;
  if (requested !== '')
    throw new Error(`unrecognized driver ${JSON.stringify(requested)}: use API or etcd`);
  const isEtcd = ['2379', '4001'].includes(url.port) || !flags.isOn('experimental-api');
  return isEtcd ? 'etcd' : 'API';
}

function readTls(flags: Flags, { environment }: Io): ClientTls {
  const file = (name: string): string | undefined =>
    flags.given(`${name}-file`) ?? flags.given(`etcd-${name}file`);
  const files = { certFile: file('cert'), keyFile: file('key'), caFile: file('ca') };
  return readClientTls(files, environment);
}
