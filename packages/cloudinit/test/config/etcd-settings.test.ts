// Tests the translation of an etcd 0.4 section for etcd2.
import { describe, expect, it } from 'vitest';
import { convertToEtcd2Settings, formatEtcd2Section } from '../../src/config/etcd-settings.js';
import { formatFindingWithExcerpt } from '../../src/check/findings/findings.js';
import { planCloudConfig } from '../../src/apply/plan.js';
import { planBody, parseBody } from '../support/cloud-config.js';

function translate(settings: Readonly<Record<string, string>>): Record<string, string> {
  const etcd = Object.entries(settings).map(([variable, value]) => ({ variable, value }));
  return Object.fromEntries(
    convertToEtcd2Settings(etcd).map(({ variable, value }) => [variable, value]),
  );
}

const body = `coreos:
  etcd:
    discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef
    addr: $private_ipv4:4001
    peer-addr: $private_ipv4:7001
  units:
    - name: etcd.service
      command: start
`;

describe('convertToEtcd2Settings', () => {
  it('converts addresses to URLs, and listens on all interfaces', () => {
    expect(translate({ ETCD_ADDR: '10.0.0.1:4001', ETCD_PEER_ADDR: '10.0.0.1:7001' })).toEqual({
      ETCD_ADVERTISE_CLIENT_URLS: 'http://10.0.0.1:4001',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://10.0.0.1:7001',
      ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:4001',
      ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:7001',
    });
  });

  it('fills in missing ports, and uses https if a certificate is set', () => {
    expect(
      translate({
        ETCD_ADDR: '10.0.0.1:5001',
        ETCD_BIND_ADDR: '10.0.0.2',
        ETCD_CERT_FILE: '/c.pem',
        ETCD_PEER_ADDR: '10.0.0.1',
      }),
    ).toEqual({
      ETCD_ADVERTISE_CLIENT_URLS: 'https://10.0.0.1:5001',
      ETCD_LISTEN_CLIENT_URLS: 'https://10.0.0.2:5001',
      ETCD_CERT_FILE: '/c.pem',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://10.0.0.1:7001',
      ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:7001',
    });
  });

  it('renames or drops old settings, and prefers explicit etcd2 options', () => {
    expect(
      translate({
        ETCD_ADDR: 'a:1',
        ETCD_LISTEN_CLIENT_URLS: 'http://b:2',
        ETCD_PEERS: 'c:7001',
        ETCD_CLUSTER_ACTIVE_SIZE: '3',
        ETCD_SNAPSHOTCOUNT: '7',
        ETCD_PEER_HEARTBEAT_INTERVAL: '50',
        ETCD_NAME: 'n',
      }),
    ).toEqual({
      ETCD_ADVERTISE_CLIENT_URLS: 'http://a:1',
      ETCD_LISTEN_CLIENT_URLS: 'http://b:2',
      ETCD_HEARTBEAT_INTERVAL: '50',
      ETCD_NAME: 'n',
      ETCD_SNAPSHOT_COUNT: '7',
    });
  });
});

describe('a config for etcd 0.4', () => {
  it('warns and suggests an equivalent etcd2 section to paste', () => {
    const { advice, findings, config } = parseBody(body);

    expect(findings).toEqual([]);
    expect(formatFindingWithExcerpt(advice[0]!, `#cloud-config\n${body}`, 'a.yaml')).toBe(
      `a.yaml:3:3  warning: these settings are for etcd 0.4, but Corral runs only etcd2, so they are translated for it
  2 | coreos:
  3 |   etcd:
    |   ^^^^ write instead:
    |   etcd2:
    |     advertise-client-urls: http://$private_ipv4:4001
    |     discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef
    |     initial-advertise-peer-urls: http://$private_ipv4:7001
    |     listen-client-urls: http://0.0.0.0:4001
    |     listen-peer-urls: http://0.0.0.0:7001`,
    );
    const pasted = parseBody(`coreos:\n${formatEtcd2Section(config.etcd2).join('\n')}\n`);
    expect(pasted.config.etcd2).toEqual(config.etcd2);
  });

  it('configures and starts etcd2', () => {
    const steps = planBody(body);

    const files = steps.flatMap((step) => (step.kind === 'file' ? [step.path] : []));
    expect(files).toContain('/run/systemd/system/etcd2.service.d/20-cloudinit.conf');
    expect(steps.filter(({ kind }) => kind === 'unit-command')).toMatchObject([
      { kind: 'unit-command', unit: 'etcd2.service', command: 'start' },
    ]);
  });

  it('is not translated if there is also an etcd2 section', () => {
    const bodyWithBothSections = body.replace(
      '  units:',
      '  etcd2: {name: a, discovery: http://a/b}\n  units:',
    );

    const { config, advice } = parseBody(bodyWithBothSections);

    expect(config.etcd2.map(({ variable }) => variable)).toEqual(['ETCD_DISCOVERY', 'ETCD_NAME']);
    expect(advice).toMatchObject([
      {
        line: 3,
        message:
          'these settings are for etcd 0.4, but Corral runs only etcd2: the etcd2 section is used instead',
      },
    ]);
    expect(planCloudConfig(config, {}).at(-1)).toMatchObject({ unit: 'etcd.service' });
  });
});
