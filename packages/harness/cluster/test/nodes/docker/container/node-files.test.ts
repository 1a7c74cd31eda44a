// Tests the files that a container node receives before its first start.
import { describe, expect, it } from 'vitest';
import { nodeFiles, unitFiles } from '../../../../src/nodes/docker/container/node-files.js';
import type { NodePlan } from '../../../../src/model/plan/cluster-plan.js';
import { testPlan } from '../../../support/plan.js';

const plan = testPlan({ runtime: 'docker' });
const [node] = plan.nodes;

function generateFiles(overrides: Partial<NodePlan> = {}): Map<string, string> {
  const options = {
    plan,
    node: { ...node!, ...overrides },
    caCert: 'CA',
    publicKey: 'ssh-ed25519 A\n',
  };
  return new Map(nodeFiles(options).map(({ path, text }) => [path, text]));
}

describe('nodeFiles', () => {
  it('includes the cloud-config verbatim and its address variables', () => {
    const text = '#cloud-config\ncoreos: {etcd2: {name: $private_ipv4}}\n';

    const files = generateFiles({ cloudConfig: { file: 'x.yaml', text } });

    expect(files.get('/var/lib/coreos-install/user_data')).toBe(text);
    expect(files.get('/etc/environment')).toBe(
      'COREOS_PRIVATE_IPV4=10.212.14.1\nCOREOS_PUBLIC_IPV4=10.212.14.1\n',
    );
  });

  it('sets the store URL and CA bundle for units and login shells', () => {
    const files = generateFiles();

    expect(files.get('/etc/systemd/system.conf.d/50-corral.conf')).toBe(
      '[Manager]\nDefaultEnvironment="SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt" ' +
        '"NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt" ' +
        '"ETCDCTL_ENDPOINTS=http://10.212.14.1:2379" ' +
        '"CORRAL_ETCDCTL_ENDPOINTS=http://10.212.14.1:2379" ' +
        '"FLANNELD_ETCD_ENDPOINTS=http://10.212.14.1:2379" ' +
        '"LOCKSMITHD_ENDPOINT=http://10.212.14.1:2379" "LOCKSMITHCTL_ENDPOINT=http://10.212.14.1:2379" ' +
        '"CORRAL_LOCAL_ETCD=http://10.212.14.1:2379;10.212.14.,127.,localhost,n1,n1.corral,discovery.etcd.io,discovery.etcd.io:"\n',
    );
    expect(files.get('/etc/profile.d/corral.sh')).toContain(
      "export ETCDCTL_ENDPOINTS='http://10.212.14.1:2379'\n",
    );
    expect(files.get('/etc/profile.d/corral.sh')).not.toContain('CORRAL_LOCAL_ETCD');
    expect(files.get('/etc/corral/authorized_keys')).toBe('ssh-ed25519 A\n');
  });

  it('passes the locksmithd settings to locksmithctl, except for the password and outside addresses', () => {
    const options =
      '{endpoint: "https://n1:2379,https://lock:2379", group: web, etcd-cafile: /ca.pem, etcd-password: secret}';
    const text = `#cloud-config\ncoreos: {locksmith: ${options}}\n`;

    const profile = generateFiles({ cloudConfig: { file: 'x.yaml', text } }).get(
      '/etc/profile.d/corral.sh',
    );

    expect(profile).toContain(
      "export LOCKSMITHCTL_ENDPOINT='https://n1:2379,http://10.212.14.1:2379'\nexport LOCKSMITHCTL_ETCD_CAFILE='/ca.pem'\n" +
        "export LOCKSMITHCTL_GROUP='web'\n",
    );
    expect(profile).not.toContain('secret');
  });

  it('configures fleet with the store URL and the node role', () => {
    const path = '/etc/fleet/fleet.conf';

    expect(generateFiles().get(path)).toBe(
      'etcd_servers=http://10.212.14.1:2379\npublic_ip=10.212.14.1\ndefault_metadata=role=central\n',
    );
    expect(generateFiles({ role: 'worker' }).get(path)).toContain(
      '\ndefault_metadata=role=worker\n',
    );
  });

  it('lists the cloud-config units and keeps them loaded in systemd', () => {
    const units = '[{name: a.service}, {name: web@.service}, {name: web@1.service}, {name: "b c"}]';
    const text = `#cloud-config\ncoreos: {units: ${units}}\n`;

    const files = generateFiles({ cloudConfig: { file: 'x.yaml', text } });

    expect(files.get('/etc/corral/units')).toBe('a.service\nweb@*.service\nweb@1.service\n');
    expect(files.get('/etc/systemd/system/corral-node.service.d/50-units.conf')).toBe(
      '[Unit]\nPropagatesReloadTo=a.service web@1.service\n',
    );
  });

  it.each([
    ['[{name: flanneld.service, command: start}]', '[Unit]\nWants=flanneld.service\n'],
    ['[{name: flanneld.service, enable: true}]', '[Unit]\nWants=flanneld.service\n'],
    ['[{name: flanneld.service, mask: true, command: start}]', '[Unit]\n'],
    ['[{name: flanneld.service, command: stop}, {name: a.service, command: start}]', '[Unit]\n'],
  ])(
    'makes Docker depend on flanneld only if flanneld is started or enabled: %s',
    (units, text) => {
      const cloudConfig = { file: 'x.yaml', text: `#cloud-config\ncoreos: {units: ${units}}\n` };

      const files = generateFiles({ cloudConfig });

      expect(files.get('/etc/systemd/system/docker.service.d/20-flannel.conf')).toBe(text);
    },
  );

  it("escapes special characters in the etcd drop-in's variables", () => {
    const path = '/etc/systemd/system/etcd2.service.d/99-corral.conf';

    const files = generateFiles({ environment: { ETCD_INITIAL_CLUSTER: 'a%m="b"\\c' } });

    expect(generateFiles({ environment: {} }).has(path)).toBe(false);
    expect(files.get(path)).toBe(
      '[Service]\nEnvironment="ETCD_INITIAL_CLUSTER=a%%m=\\"b\\"\\\\c"\n',
    );
  });

  it('includes the valid unit files of the cloud-config and skips invalid ones', () => {
    const units = '[{name: a.service, content: "[Service]"}, {name: b/c.service, content: x}]';
    const text = `#cloud-config\ncoreos: {etcd2: {name: $private_ipv4}, units: ${units}}\n`;

    const files = unitFiles({ ...node!, cloudConfig: { file: 'x.yaml', text } });

    expect(files).toEqual([
      { path: '/etc/systemd/system/a.service', text: '[Service]', mode: 0o644 },
      {
        path: '/run/systemd/system/etcd2.service.d/20-cloudinit.conf',
        text: '[Service]\nEnvironment="ETCD_NAME=10.212.14.1"\n',
        mode: 0o644,
      },
    ]);
  });
});
