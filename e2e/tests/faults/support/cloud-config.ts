// Builds the cloud-config of a central node, with extra etcd2 settings or extra lines in its unit.
import type { CloudConfigFile } from '@corral/cluster';

export function centralConfig(options: {
  readonly etcd2?: Readonly<Record<string, string | number>>;
  /** Lines to add to the [Service] section of etcd2.service. */
  readonly service?: readonly string[];
}): CloudConfigFile {
  const settings = {
    discovery: 'https://discovery.etcd.io/matrix',
    'advertise-client-urls': 'http://$private_ipv4:2379',
    'initial-advertise-peer-urls': 'http://$private_ipv4:2380',
    'listen-client-urls': 'http://$private_ipv4:2379',
    'listen-peer-urls': 'http://$private_ipv4:2380',
    ...options.etcd2,
  };
  const lines = Object.entries(settings).map(([name, value]) => `    ${name}: ${value}\n`);
  const { service = [] } = options;
  const unit = `  units:
    - name: etcd2.service
      drop-ins:
        - name: 50-matrix.conf
          content: |
            [Service]
${service.map((line) => `            ${line}\n`).join('')}`;
  return {
    file: 'matrix.yaml',
    text: `#cloud-config\n\ncoreos:\n  etcd2:\n${lines.join('')}${service.length === 0 ? '' : unit}`,
  };
}
