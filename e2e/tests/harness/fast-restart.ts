// The cluster of the tests that inject the same faults on both runtimes.
import type { RuntimeKind } from '@corral/cluster';
import type { TestSpec } from 'corral/vitest';

/** A crashed member restarts after 5 seconds instead of CoreOS's 10. */
export function fastRestartSpec(runtime: RuntimeKind): TestSpec {
  const central = {
    file: 'fast-restart.yaml',
    text: `#cloud-config
coreos:
  etcd2:
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      drop-ins:
        - name: 50-fast-restart.conf
          content: |
            [Service]
            RestartSec=5s
`,
  };
  return {
    runtime,
    central: 3,
    workers: 1,
    failover: 'quick',
    cloudConfigs: { central },
    set: { defaults: '3.6' },
  };
}
