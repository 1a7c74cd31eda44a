import { expect, it } from 'vitest';
import { loopbackWarnings } from '../../../src/model/planner/loopback-warnings.js';
import { testPlan } from '../../support/plan.js';

const cloudConfig = `#cloud-config
coreos:
  etcd2:
    listen-client-urls: http://127.0.0.1:2379
  units:
    - name: etcd2.service
      drop-ins:
        - name: urls.conf
          content: |
            [Service]
            Environment=ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
    - name: ask.service
      content: |
        [Service]
        # curl http://127.0.0.1:4001/v2/keys
        Environment=PEERS=http://localhost:2379
        ExecStart=/usr/bin/curl http://127.0.0.1:4001/v2/keys
        ExecStop=/usr/bin/curl http://127.0.0.1:24001/
`;

it('warns about lines in unit files that address etcd through the loopback interface', () => {
  const cloudConfigs = { central: { file: 'a.yaml', text: cloudConfig } };
  const plan = testPlan({ cloudConfigs });

  expect(plan.nodes.flatMap((node) => loopbackWarnings(plan, node))).toEqual([
    "a.yaml:16 localhost:2379 refers to the host, not to the node's store: " +
      'use $private_ipv4:2379, or --runtime docker',
    "a.yaml:17 127.0.0.1:4001 refers to the host, not to the node's store: " +
      'use $private_ipv4:4001, or --runtime docker',
  ]);
});

it('lists the first 100 loopback warnings of a file and counts the rest', () => {
  const extraLines = Array.from(
    { length: 103 },
    (_, i) => `        ExecStop=/bin/a localhost:2379/${i}\n`,
  );
  const central = { file: 'a.yaml', text: cloudConfig + extraLines.join('') };

  const plan = testPlan({ cloudConfigs: { central } });

  const warnings = plan.nodes.flatMap((node) => loopbackWarnings(plan, node));

  expect(warnings.slice(99)).toEqual([
    expect.stringMatching(/^a\.yaml:116 localhost:2379 /),
    'a.yaml: 5 more lines use the loopback address for the store',
  ]);
});
