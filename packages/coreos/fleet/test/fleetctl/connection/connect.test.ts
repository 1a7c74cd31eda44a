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
import { ManualClock, createTestAuthority, connectionRefusedUrl } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { readCommandLine } from '../../../src/fleetctl/cli/command-line.js';
import { tunnelCommand } from '../../../src/fleetctl/connection/ssh-program.js';
import { FleetApiClient } from '../../../src/api/api-client.js';
import { FleetctlFixture } from '../../support/fleetctl-fixture.js';
import { fleetctl } from '../../support/fleetctl.js';
import { useStore } from '../../support/store.js';

const client = useStore();
let fixture: FleetctlFixture;

beforeEach(async () => {
  fixture = await FleetctlFixture.start(client());
});
afterEach(() => fixture.close());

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
  ])('rejects %s with a reason', async (endpoint, reason) => {
    const result = await fleetctl(['--endpoint', endpoint, 'list-units']);

    expect(result.code).toBe(1);
    expect(result.stderr).toContain(reason);
  });

  it('reports a refused connection to an HTTP endpoint', async () => {
    const result = await fleetctl(['--endpoint', await connectionRefusedUrl(), 'list-units']);

    expect(result.stderr).toContain('connection refused. Is fleetd running there?');
  });

  it('suggests --driver=etcd when the endpoint is an etcd', async () => {
    const endpoint = client().endpoints[0] ?? '';

    const result = await fleetctl(['--endpoint', endpoint, '--driver=API', 'list-units']);

    expect(result.stderr).toContain('For etcd, add --driver=etcd');
  });

  it('reports a response that is not from a fleetd', async () => {
    const hostPort = await listen(createServer((_request, response) => response.end('<html>')));

    const result = await fleetctl(['--endpoint', `http://${hostPort}`, 'list-units']);

    expect(result.stderr).toContain('returned 200 with "<html>"');
  });

  it('fails with E_FLEET_API when the endpoint is unreachable', async () => {
    const address = { socketPath: `${fixture.dir}/none.sock` };
    const trace = (): void => undefined;
    const requests = new FleetApiClient({ address, acceptsStale: false, trace });

    await expect(requests.request('GET', '/')).rejects.toMatchObject({ code: 'E_FLEET_API' });
  });

  it('rejects an unknown driver', async () => {
    const result = await fleetctl(['--driver', 'foo', 'list-units']);

    expect(result.stderr).toContain('Unable to initialize client: unrecognized driver "foo"');
  });
});

it('connects to fleetd over HTTPS only if --ca-file trusts its certificate', async () => {
  const ca = createTestAuthority(fixture.dir);
  const { cert, key } = ca.issue('fleetd', {});
  const files = { cert: readFileSync(cert), key: readFileSync(key) };
  const server = createTlsServer(files, (_request, response) => {
    response.end('{"machines":[{"id":"m1"}]}');
  });
  const url = `https://${await listen(server)}`;
  const listArgs = ['--endpoint', url, 'list-machines', '--no-legend', '--fields', 'machine'];

  expect((await fleetctl(listArgs)).stderr).toContain('certificate');
  expect((await fleetctl(['--ca-file', ca.cert, ...listArgs])).stdout).toBe('m1...\n');
});

it('prints the requests with --debug', async () => {
  const { stderr } = await fixture.run('--debug cat a');

  expect(stderr).toContain(`GET unix://${fixture.api.socket}/fleet/v1/units/a.service\n404 `);
});

it('lists stale data with a warning while fleetd cannot reach etcd', async () => {
  const { registry } = fixture.cluster;
  await fixture.run('list-machines');
  await fixture.agent.stop();
  registry.snapshot = () => Promise.reject(new ClientError('E_NO_ENDPOINT', 'no endpoint'));

  const result = await fixture.run('list-machines --no-legend');

  expect([result.code, result.stdout]).toEqual([0, 'm1...\t10.0.0.3\tregion=eu\n']);
  expect(result.stderr).toMatch(
    /^WARNING: fleetd cannot reach etcd\. This data is \d+ seconds old/,
  );
});

describe('--tunnel', () => {
  it('uses ssh to forward a local socket to fleetd', async () => {
    const commands: string[] = [];
    let socket = '';

    const result = await fixture.run('--tunnel bastion:2222 list-machines --no-legend', {
      startProgram: (argv) => {
        commands.push(argv.join(' '));
        const [from = '', to = ''] = (argv[argv.indexOf('-L') + 1] ?? '').split(':');
        socket = from;
        const relay = createSocketServer((local) => {
          const remote = connect(to);
          local.pipe(remote).pipe(local);
        });
        relay.listen(from);
        return { exitCode: new Promise(() => undefined), stop: () => void relay.close() };
      },
    });

    expect([result.code, result.stdout]).toEqual([0, 'm1...\t10.0.0.3\tregion=eu\n']);
    const forward = `-L ${socket}:${fixture.api.socket} -- bastion`;
    expect(commands).toEqual([
      `ssh -o ConnectTimeout=10 -l core -p 2222 -N -o ExitOnForwardFailure=yes ${forward}`,
    ]);
    expect(existsSync(socket)).toBe(false);
  });

  it('protects a colon and a space in paths from the splitting that ssh does', () => {
    const { flags } = readCommandLine(
      ['--tunnel=a', '--known-hosts-file=/a b/hosts', 'list-units'],
      {},
    );

    expect(tunnelCommand(flags, '/tmp/a:b/socket', '/fleet.sock')).toEqual(
      expect.arrayContaining(['UserKnownHostsFile="/a b/hosts"', '/tmp/a\\:b/socket:/fleet.sock']),
    );
  });

  it('fails when ssh exits', async () => {
    const result = await fixture.run('--tunnel bastion list-machines');

    expect(result.stderr).toContain('ssh could not open a tunnel to bastion (exit code 1)');
  });

  it('leaves no timer that keeps the process alive after ssh exits', async () => {
    const clock = new ManualClock();

    await fixture.run('--tunnel bastion list-machines', { clock });
    await clock.advance(0);

    expect(clock.pendingTimers).toBe(0);
  });
});

it('connects standard input and output to a socket with fd-forward', async () => {
  const input = new PassThrough();
  const output = new PassThrough();
  input.write('GET /fleet/v1/machines HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');

  const { code } = await fleetctl(['fd-forward', fixture.api.socket], { input, output });

  output.end();
  expect(code).toBe(0);
  expect(await text(output)).toContain('"id":"m1"');
});
