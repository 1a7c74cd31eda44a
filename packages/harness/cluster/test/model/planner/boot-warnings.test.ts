// Tests which cloud-config warnings are printed at boot. A warning is printed only if the node will
// differ from what the file appears to specify.
import { expect, it } from 'vitest';
import { makePlan } from '../../../src/model/planner/plan.js';

const cloudConfig = `#cloud-config
hostname: n1
hostname: n2
coreos:
  etcd:
    addr: $private_ipv4:4001
  units:
    - name: web.service
      enable: true
      command: start
      content: |
        [Service]
        ExecStart=/bin/web
        Colour=red
write_files:
  - path: /etc/key
    permissions: 420
`;

it('warns at boot only about problems that change the resulting node', () => {
  const spec = { name: 'c', central: 1, workers: 0, ignoreUnknown: false };
  const cloudConfigs = { central: { file: 'a.yaml', text: cloudConfig } };
  const planInputs = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };

  const { warnings } = makePlan({ ...spec, cloudConfigs }, planInputs);

  expect(
    warnings.map((warning) => warning.text).filter((warning) => /:\d+:\d+ /.test(warning)),
  ).toEqual([
    'a.yaml:3:1 "hostname" also appears on line 2: only this value is used; remove one of them',
    "a.yaml:17:18 420 sets the mode 0420; 420 is 0644 as a decimal number: write '0644'",
  ]);
});
