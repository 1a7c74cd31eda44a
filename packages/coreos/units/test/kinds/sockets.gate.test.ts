// Socket units, with a real service and real sockets on an address reserved for this test.
import { createSocket } from 'node:dgram';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { NetConnectOpts } from 'node:net';
import { join } from 'node:path';
import { uniqueProcessNumber } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTestNode, identityMapping, waitUntil } from '../test-node.js';
import type { TestNode } from '../test-node.js';

const address = `127.8.${1 + (await uniqueProcessNumber())}.1`;
const port = 4100;

/** A service that responds to each connection with its LISTEN_* variables, and logs each datagram. */
const program = `
const { LISTEN_FDS, LISTEN_FDNAMES, LISTEN_PID } = process.env;
const info = [LISTEN_FDS, LISTEN_FDNAMES, LISTEN_PID === String(process.pid)].join(' ');
for (let fd = 3; fd < 3 + Number(LISTEN_FDS); fd += 1) {
  if (process.argv[2] === String(fd)) {
    require('node:dgram').createSocket('udp4').on('message', (text) => console.log('got ' + text)).bind({ fd });
  } else require('node:net').createServer((socket) => socket.end(info)).listen({ fd });
}`;

/** Creates a node with an a.socket whose [Socket] section has `lines`, and an a.service that runs `program`. */
function nodeWithSocketUnit(
  lines: string,
  service = `ExecStart=${process.execPath} /%p.js`,
): TestNode {
  const node = createTestNode({ mapping: { ...identityMapping, address } });
  node.writeFile('a.js', program);
  const serviceLines = service.replace('/%p.js', join(node.path, 'a.js'));
  node.writeUnit('a.service', `[Service]\n${serviceLines}\n`);
  node.writeUnit('a.socket', `[Socket]\n${lines}\n[Install]\nWantedBy=sockets.target\n`);
  return node;
}

function fetchResponse(target: NetConnectOpts): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = connect(target);
    socket.on('data', (data) => (text += data.toString()));
    socket.on('error', reject);
    socket.on('end', () => resolve(text));
  });
}

describe('socket units', () => {
  it('starts the service on demand, and keeps listening across service restarts', async () => {
    await using node = nodeWithSocketUnit(
      `ListenStream=${port}\nListenStream=/run/%p/x.sock\nFileDescriptorName=web\nSocketMode=0600`,
    );
    const path = join(node.path, 'run/a/x.sock');
    const { supervisor } = node;
    await supervisor.manager.enable('a.socket', { runtime: false });
    await supervisor.boot();

    expect(await node.subStateOf('a.socket')).toBe('active listening');
    expect(await node.subStateOf('a.service')).toBe('inactive dead');
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(await fetchResponse({ host: address, port })).toBe('2 web:web true');
    expect(await node.subStateOf('a.socket')).toBe('active running');
    await supervisor.stop('a.service');
    expect(await node.subStateOf('a.socket')).toBe('active listening');
    expect(await fetchResponse({ path })).toBe('2 web:web true');
    await supervisor.restart('a.service');
    expect(await fetchResponse({ host: address, port })).toBe('2 web:web true');

    await supervisor.stop('a.service');
    await supervisor.stop('a.socket');
    await expect(fetchResponse({ host: address, port })).rejects.toThrow('ECONNREFUSED');
  });

  it.each(['stop', 'killAll'] as const)(
    'closes the socket if %s is called while it is starting',
    async (method) => {
      await using node = nodeWithSocketUnit(`ListenStream=${port}`);
      const start = node.supervisor.start('a.socket');
      await waitUntil('the start', () => node.stateOf('a.socket') !== undefined);

      await node.supervisor[method]('a.socket');

      expect(await start).toBe('canceled');
      expect(await node.subStateOf('a.socket')).toBe('inactive dead');
      await expect(fetchResponse({ host: address, port })).rejects.toThrow('ECONNREFUSED');
    },
  );

  it('delivers datagrams that arrived before the service started', async () => {
    const service = `ExecStart=${process.execPath} /%p.js 3`;
    await using node = nodeWithSocketUnit(`ListenDatagram=0.0.0.0:${port}`, service);
    await node.supervisor.start('a.socket');
    const client = createSocket('udp4');
    onTestFinished(() => void client.close());

    client.send('hello', port, address);

    const log = join(node.path, 'logs/a.service.log');
    const isLogged = () => existsSync(log) && readFileSync(log, 'utf8').includes('got hello');
    await waitUntil('the datagram', isLogged);
  });

  it('resets queued connections and fails if the service cannot start', async () => {
    await using node = nodeWithSocketUnit(
      `ListenStream=${port}`,
      'Type=oneshot\nExecStart=/bin/false',
    );
    await node.supervisor.start('a.socket');

    await expect(fetchResponse({ host: address, port })).rejects.toThrow('ECONNRESET');

    expect(node.stateOf('a.socket')).toBe('failed');
    expect(node.reasonOf('a.socket')).toMatch(/^a\.service does not start: .*start limit hit/);
  });

  it('fails to start if the address is in use or does not belong to the node', async () => {
    const occupyingServer = createServer().listen(port + 1, address);
    onTestFinished(() => void occupyingServer.close());
    await using node = nodeWithSocketUnit(`ListenStream=${port}\nListenStream=${port + 1}`);
    const line = '/etc/systemd/system/a.socket:';

    expect(await node.supervisor.start('a.socket')).toBe('failed');
    expect(node.reasonOf('a.socket')).toBe(
      `${line}3: ListenStream=${port + 1} cannot be opened: the address is already in use`,
    );
    await expect(fetchResponse({ host: address, port })).rejects.toThrow('ECONNREFUSED');

    node.writeUnit('a.socket', '[Socket]\nListenStream=10.0.0.1:80\n');
    expect(await node.supervisor.start('a.socket')).toBe('failed');
    expect(node.reasonOf('a.socket')).toBe(
      `${line}2: ListenStream=10.0.0.1:80 cannot be opened: this node has only the address ${address}`,
    );
  });
});

it('skips a socket unit that has Accept=yes or whose service is missing', async () => {
  await using node = nodeWithSocketUnit(`ListenStream=${port}\nAccept=yes`);
  node.writeUnit('sshd.socket', `[Socket]\nListenStream=${port}`);

  expect(await node.supervisor.start('a.socket')).toBe('skipped');
  expect(node.reasonOf('a.socket')).toMatch(/a\.socket:3: Accept=yes is not supported/);
  expect(await node.supervisor.start('sshd.socket')).toBe('skipped');
  expect(node.reasonOf('sshd.socket')).toBe('Unit sshd.service not found.');
});

it('skips a socket unit with ExecStartPre=, and reports the line', async () => {
  await using node = nodeWithSocketUnit(
    `ListenStream=${port}\nNoDelay=yes\nExecStartPre=/bin/true`,
  );

  expect(await node.supervisor.start('a.socket')).toBe('skipped');
  expect(node.reasonOf('a.socket')).toBe(
    '/etc/systemd/system/a.socket:4: [Socket] ExecStartPre= is not supported by the embedded supervisor',
  );
});

it.each([
  ['ListenFIFO=/run/x', 'Corral does not open FIFOs'],
  ['ListenNetlink=kobject-uevent 1', "netlink messages belong to the host's kernel, not to a node"],
  ['ListenSequentialPacket=/run/x', 'Corral does not open sequential packet sockets'],
  ['ListenDatagram=/run/x', 'Corral does not open Unix datagram sockets'],
  ['ListenStream=@x', 'abstract sockets belong to the host, not to a node'],
])('skips a socket unit with %s, and reports the line and the reason', async (line, reason) => {
  await using node = nodeWithSocketUnit(line);

  expect(await node.supervisor.start('a.socket')).toBe('skipped');
  expect(node.reasonOf('a.socket')).toBe(
    `/etc/systemd/system/a.socket:2: ${line} is not supported on process nodes: ${reason}`,
  );
});
