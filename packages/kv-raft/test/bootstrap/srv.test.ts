// Tests bootstrapping from DNS SRV records: how records map to members, and the errors for records
// that do not match the configuration.
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { RecordingLog, freePorts, startDns } from '@corral/kit/testing';
import {
  resolveToSameAddresses,
  discoverClusterBySrv,
  createSystemResolver,
} from '@corral/server-kit/srv';
import type { DnsResolver, SrvRecord } from '@corral/server-kit/srv';
import { startMember } from '../../src/server.js';
import { sendForm } from '../support/api/exchange.js';
import { startFromArgs, startOptions, temporaryDirectory } from '../support/member.js';

const addresses: Readonly<Record<string, string>> = {
  'n1.example.com': '10.0.0.1',
  'n2.example.com': '10.0.0.2',
  'n3.example.com': '10.0.0.3',
  'v6.example.com': 'fd00::1',
};

function fakeResolver(records: Readonly<Record<string, readonly SrvRecord[]>>): DnsResolver {
  return {
    srv: (name) => {
      const srvRecords = records[name];
      if (srvRecords === undefined) return Promise.reject(new Error(`querySrv ENOTFOUND ${name}`));
      return Promise.resolve(srvRecords);
    },
    address: (host) => {
      const address = /^[\d.]+$|:/.test(host) ? host : addresses[host];
      if (address === undefined) return Promise.reject(new Error(`getaddrinfo ENOTFOUND ${host}`));
      return Promise.resolve(address);
    },
  };
}

const target = (name: string, port = 2380): SrvRecord => ({ name, port });

function resolveCluster(
  records: Readonly<Record<string, readonly SrvRecord[]>>,
  peerUrls: readonly string[],
  log = new RecordingLog(),
  suffix?: string,
): Promise<Map<string, string[]>> {
  const domain = 'example.com';
  return discoverClusterBySrv({
    domain,
    suffix,
    name: 'me',
    peerUrls,
    names: fakeResolver(records),
    logger: log,
  });
}

describe('discoverClusterBySrv', () => {
  it('selects one of several clusters in a domain by its service name suffix', async () => {
    const records = {
      '_etcd-server._tcp.example.com': [target('n1.example.com.')],
      '_etcd-server-east._tcp.example.com': [target('n2.example.com.')],
    };

    const cluster = await resolveCluster(records, ['http://10.0.0.2:2380'], undefined, 'east');

    expect([...cluster]).toEqual([['me', ['http://n2.example.com:2380']]]);
  });

  it('gives the local member’s record its name, and numbers the other records', async () => {
    const records = {
      '_etcd-server._tcp.example.com': [
        target('n1.example.com.'),
        target('n2.example.com.'),
        target('n3.example.com.'),
      ],
    };

    const cluster = await resolveCluster(records, ['http://10.0.0.2:2380']);

    expect([...cluster]).toEqual([
      ['0', ['http://n1.example.com:2380']],
      ['me', ['http://n2.example.com:2380']],
      ['1', ['http://n3.example.com:2380']],
    ]);
  });

  it('combines the records of the https and http services', async () => {
    const records = {
      '_etcd-server-ssl._tcp.example.com': [target('n1.example.com'), target('v6.example.com', 7)],
      '_etcd-server._tcp.example.com': [target('n2.example.com')],
    };

    const cluster = await resolveCluster(records, ['https://[fd00::1]:7']);

    expect([...cluster]).toEqual([
      ['0', ['https://n1.example.com:2380']],
      ['me', ['https://v6.example.com:7']],
      ['1', ['http://n2.example.com:2380']],
    ]);
  });

  it('skips targets that do not resolve, with a warning', async () => {
    const log = new RecordingLog();
    const records = {
      '_etcd-server._tcp.example.com': [target('ghost.example.com.'), target('n1.example.com.')],
    };

    const cluster = await resolveCluster(records, ['http://n1.example.com:2380'], log);

    expect([...cluster.keys()]).toEqual(['me']);
    expect(log.lines).toContainEqual({
      level: 'warn',
      message: "couldn't resolve host ghost.example.com:2380 during SRV discovery",
      fields: {},
    });
  });

  it('logs an error but continues if a record’s scheme differs from the advertised one', async () => {
    const log = new RecordingLog();
    const records = { '_etcd-server._tcp.example.com': [target('n1.example.com')] };

    await resolveCluster(records, ['https://10.0.0.1:2380'], log);

    expect(log.lines.map(({ level, message }) => `${level} ${message}`)).toContain(
      'error bootstrap at http://n1.example.com:2380 from DNS for etcd-server has scheme mismatch ' +
        'with expected peer https://10.0.0.1:2380',
    );
  });

  it('fails with E_DISCOVERY, naming both services, if neither has records', async () => {
    const promise = resolveCluster({}, ['http://10.0.0.1:2380']);

    await expect(promise).rejects.toMatchObject({
      code: 'E_DISCOVERY',
      message:
        'error setting up initial cluster: error querying DNS SRV records for ' +
        '_etcd-server-ssl querySrv ENOTFOUND _etcd-server-ssl._tcp.example.com, error ' +
        'querying DNS SRV records for _etcd-server querySrv ENOTFOUND ' +
        '_etcd-server._tcp.example.com. Publish one of these SRV records for example.com, or ' +
        'list the members with -initial-cluster',
    });
  });

  it('fails with E_DISCOVERY if the local host name does not resolve', async () => {
    const records = { '_etcd-server._tcp.example.com': [target('n1.example.com')] };

    const promise = resolveCluster(records, ['http://nobody.example.com:2380']);

    await expect(promise).rejects.toMatchObject({
      code: 'E_DISCOVERY',
      message: expect.stringContaining("couldn't resolve host nobody.example.com:2380") as string,
    });
  });
});

describe('resolveToSameAddresses', () => {
  it.each([
    [['http://n1.example.com:1'], ['http://10.0.0.1:1'], true],
    [
      ['http://n2.example.com:1', 'http://10.0.0.1:1'],
      ['http://n1.example.com:1', 'http://10.0.0.2:1'],
      true,
    ],
    [['http://n1.example.com:1'], ['http://10.0.0.1:2'], false],
    [['http://n1.example.com:1'], ['https://10.0.0.1:1'], false],
    [['http://ghost:1'], ['http://10.0.0.1:1'], false],
    [['http://ghost:1'], ['http://ghost:1'], true],
    [['http://n1.example.com:1'], [], false],
    // localhost never matches an IP address, because it means a different host on each machine.
    [['http://localhost:1'], ['http://127.0.0.1:1'], false],
    [['http://localhost:1'], ['http://localhost:1'], true],
  ])('compares %j with %j as %s', async (a, b, expected) => {
    expect(await resolveToSameAddresses(a, b, fakeResolver({}))).toBe(expected);
  });
});

describe('-discovery-srv', () => {
  it('starts a cluster from the records of a DNS server', async () => {
    await using directory = await temporaryDirectory();
    const ports = await freePorts(4);
    await using dns = await startDns({
      srv: {
        '_etcd-server._tcp.herd.test': [
          { name: 'a.herd.test', port: ports[0]! },
          { name: 'b.herd.test', port: ports[1]! },
        ],
      },
      a: { 'a.herd.test': '127.0.0.1', 'b.herd.test': '127.0.0.1' },
    });
    const overrides = {
      names: createSystemResolver([dns.server]),
      dialMap: (host: string): string => (host.endsWith('.herd.test') ? '127.0.0.1' : host),
    };
    const memberArgs = (name: string, i: number): string[] => {
      const [peer, client] = [ports[i]!, ports[2 + i]!].map((port) => `http://127.0.0.1:${port}`);
      return [
        '-name',
        name,
        '-data-dir',
        join(directory.path, name),
        '-discovery-srv',
        'herd.test',
        '-listen-peer-urls',
        peer!,
        '-initial-advertise-peer-urls',
        peer!,
        '-listen-client-urls',
        client!,
        '-advertise-client-urls',
        client!,
      ];
    };

    const members = await Promise.all([
      startFromArgs(memberArgs('x', 0), undefined, overrides),
      startFromArgs(memberArgs('y', 1), undefined, overrides),
    ]);
    const putResponse = await sendForm(members[0].clientUrls[0]!, 'PUT', '/v2/keys/k', 'value=1');
    for (const member of members) await member.stop({ graceMs: 0 });

    expect(members[0].clusterId).toBe(members[1].clusterId);
    expect(putResponse.status).toBe(201);
  });

  it('fails with E_DISCOVERY if no record resolves to the member', async () => {
    await using directory = await temporaryDirectory();
    const args = ['-name', 'a', '-data-dir', directory.path, '-discovery-srv', 'example.com'];
    const listenArgs = [
      '-listen-client-urls',
      'http://127.0.0.1:0',
      '-listen-peer-urls',
      'http://127.0.0.1:0',
    ];
    const advertiseArgs = [
      '-advertise-client-urls',
      'http://a:1',
      '-initial-advertise-peer-urls',
      'http://10.9.9.9:1',
    ];
    const records = { '_etcd-server._tcp.example.com': [target('n1.example.com')] };

    const promise = startFromArgs([...args, ...listenArgs, ...advertiseArgs], undefined, {
      names: fakeResolver(records),
    });

    await expect(promise).rejects.toMatchObject({
      code: 'E_DISCOVERY',
      message:
        'error setting up initial cluster: cannot find local etcd member "a" in SRV records: ' +
        'no record resolves to http://10.9.9.9:1',
    });
  });

  it('finds the peers for a proxy that has no SRV record itself', async () => {
    await using directory = await temporaryDirectory();
    const args = ['-proxy', 'on', '-data-dir', directory.path, '-discovery-srv', 'example.com'];
    const advertiseArgs = ['-initial-advertise-peer-urls', 'http://10.9.9.9:1'];
    const records = { '_etcd-server._tcp.example.com': [target('n1.example.com')] };
    const log = new RecordingLog();

    const options = startOptions([...args, ...advertiseArgs], log, {
      names: fakeResolver(records),
    });

    expect(await startMember(options)).toEqual({
      kind: 'proxy',
      peerUrls: ['http://n1.example.com:2380'],
    });
  });
});

it('accepts host names in -initial-cluster that resolve to the advertised addresses', async () => {
  await using directory = await temporaryDirectory();
  const args = [
    '-name',
    'a',
    '-data-dir',
    directory.path,
    '-listen-peer-urls',
    'http://127.0.0.1:0',
    '-listen-client-urls',
    'http://127.0.0.1:0',
    '-advertise-client-urls',
    'http://a:1',
    '-initial-cluster',
    'a=http://n1.example.com:1',
    '-initial-advertise-peer-urls',
    'http://10.0.0.1:1',
  ];
  const options = startOptions(args, new RecordingLog(), { names: fakeResolver({}) });

  const started = await startMember(options);
  if (started.kind === 'member') await started.stop({ graceMs: 0 });

  expect(started.kind).toBe('member');
});
