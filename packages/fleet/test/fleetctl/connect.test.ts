// Tests how fleetctl connects to fleetd, and its messages when it cannot.
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, createServer as createSocketServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { ClientError } from '@corral/etcd-client';
import { makeAuthority, opensslFound, refusingUrl } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ApiRequests } from '../../src/api/requests.js';
import { World } from '../support/fleetctl-world.js';
import { fleetctl } from '../support/fleetctl.js';
import { useStore } from '../support/store.js';

const client = useStore();
let world: World;

beforeEach(async () => {
  world = await World.start(client());
});
afterEach(() => world.close());

/** Starts `server` on a loopback port and returns its host:port. */
async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe('endpoints', () => {
  it.each([
    ['unix://var/run/fleet.sock', 'unable to connect to host "var" with scheme "unix"'],
    ['127.0.0.1:1', 'URL scheme undefined'],
    ['ftp://a', 'must begin with unix://, http:// or https://'],
    [
      'unix:///no/such.sock',
      'cannot reach fleetd at unix:///no/such.sock: the socket does not exist',
    ],
  ])('rejects %s with a reason', async (endpoint, why) => {
    const ran = await fleetctl(['--endpoint', endpoint, 'list-units']);

    expect(ran.code).toBe(1);
    expect(ran.stderr).toContain(why);
  });

  it('reports a refused connection to an HTTP endpoint', async () => {
    const ran = await fleetctl(['--endpoint', await refusingUrl(), 'list-units']);

    expect(ran.stderr).toContain('connection refused. Is fleetd running there?');
  });

  it('suggests --driver=etcd when the endpoint is an etcd', async () => {
    const endpoint = client().endpoints[0] ?? '';

    const ran = await fleetctl(['--endpoint', endpoint, '--driver=API', 'list-units']);

    expect(ran.stderr).toContain('For etcd, add --driver=etcd');
  });

  it('reports a response that is not from a fleetd', async () => {
    const place = await listen(createServer((_request, response) => response.end('<html>')));

    const ran = await fleetctl(['--endpoint', `http://${place}`, 'list-units']);

    expect(ran.stderr).toContain('returned 200 with "<html>"');
  });

  it('fails with E_FLEET_API when the endpoint is unreachable', async () => {
    const address = { socketPath: `${world.folder}/none.sock` };
    const trace = (): void => undefined;
    const requests = new ApiRequests({ address, takesStale: false, trace });

    await expect(requests.exchange('GET', '/')).rejects.toMatchObject({ code: 'E_FLEET_API' });
  });

  it('rejects an unknown driver', async () => {
    const ran = await fleetctl(['--driver', 'foo', 'list-units']);

    expect(ran.stderr).toContain('Unable to initialize client: unrecognized driver "foo"');
  });
});

it.runIf(opensslFound)('requires the CA of fleetd for HTTPS', async () => {
  const ca = makeAuthority(world.folder);
  const { cert, key } = ca.issue('fleetd', {});
  const files = { cert: readFileSync(cert), key: readFileSync(key) };
  const server = createTlsServer(files, (_request, response) => {
    response.end('{"machines":[{"id":"m1"}]}');
  });
  const url = `https://${await listen(server)}`;
  const list = ['--endpoint', url, 'list-machines', '--no-legend', '--fields', 'machine'];

  expect((await fleetctl(list)).stderr).toContain('certificate');
  expect((await fleetctl(['--ca-file', ca.cert, ...list])).stdout).toBe('m1...\n');
});

it('prints the requests with --debug', async () => {
  const { stderr } = await world.run('--debug cat a');

  expect(stderr).toContain(`GET unix://${world.api.socket}/fleet/v1/units/a.service\n404 `);
});

it('lists stale data with a warning while fleetd cannot reach etcd', async () => {
  const { registry } = world.cluster;
  await world.run('list-machines');
  await world.agent.stop();
  registry.snapshot = () => Promise.reject(new ClientError('E_NO_ENDPOINT', 'no endpoint'));

  const ran = await world.run('list-machines --no-legend');

  expect([ran.code, ran.stdout]).toEqual([0, 'm1...\t10.0.0.3\tregion=eu\n']);
  expect(ran.stderr).toMatch(/^WARNING: fleetd cannot reach etcd\. This data is \d+ seconds old/);
});

describe('--tunnel', () => {
  it('uses ssh to forward a local socket to fleetd', async () => {
    const started: string[] = [];
    let socket = '';

    const ran = await world.run('--tunnel bastion:2222 list-machines --no-legend', {
      startProgram: (words) => {
        started.push(words.join(' '));
        const [from = '', to = ''] = (words[words.indexOf('-L') + 1] ?? '').split(':');
        socket = from;
        const relay = createSocketServer((local) => {
          const remote = connect(to);
          local.pipe(remote).pipe(local);
        });
        relay.listen(from);
        return { exitCode: new Promise(() => undefined), stop: () => void relay.close() };
      },
    });

    expect([ran.code, ran.stdout]).toEqual([0, 'm1...\t10.0.0.3\tregion=eu\n']);
    const forward = `-L ${socket}:${world.api.socket} -- bastion`;
    expect(started).toEqual([
      `ssh -o ConnectTimeout=10 -l core -p 2222 -N -o ExitOnForwardFailure=yes ${forward}`,
    ]);
    expect(existsSync(socket)).toBe(false);
  });

  it('fails when ssh exits', async () => {
    const ran = await world.run('--tunnel bastion list-machines');

    expect(ran.stderr).toContain('ssh could not open a tunnel to bastion (exit code 1)');
  });
});

it('connects standard input and output to a socket with fd-forward', async () => {
  const input = new PassThrough();
  const output = new PassThrough();
  input.write('GET /fleet/v1/machines HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');

  const { code } = await fleetctl(['fd-forward', world.api.socket], { input, output });

  output.end();
  expect(code).toBe(0);
  expect(await text(output)).toContain('"id":"m1"');
});
