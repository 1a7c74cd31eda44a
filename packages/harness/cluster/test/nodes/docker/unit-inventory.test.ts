// Tests to which unit `parseInventory` attributes a container.
import { splitQuotedWords } from '@corral/units';
import { expect, it } from 'vitest';
import { parseInventory } from '../../../src/nodes/docker/unit-faults/inventory.js';

const id = 'a'.repeat(64);
const nodeId = 'b'.repeat(64);

type FakeNode = {
  /** The Exec lines of a.service and b.service. */
  readonly a?: string;
  readonly b?: string;
  readonly environment?: readonly string[];
  /** PID 10 belongs to a.service, PID 20 to b.service, and PID 40 to no service. */
  readonly clients?: readonly (readonly [pid: number, id: string, args: string])[];
};

/** The node runs one container, `db`, from the image `image`. */
function findOwner({ a = '/opt/a', b = '/opt/b', environment = [], clients = [] }: FakeNode) {
  const record = (label: string, value: object) => `${label} ${JSON.stringify(value)}`;
  const { services, unknownContainers } = parseInventory(
    [
      'Id=a.service\nActiveState=active\nControlGroup=/system.slice/a.service\n',
      'Id=b.service\nActiveState=active\nControlGroup=/system.slice/b.service\n',
      record('unit', { name: 'a.service', environment, commands: [splitQuotedWords(a)] }),
      record('unit', { name: 'b.service', environment, commands: [splitQuotedWords(b)] }),
      '10/cgroup:0::/system.slice/a.service',
      '11/cgroup:0::/system.slice/a.service',
      '20/cgroup:0::/system.slice/b.service',
      `30/cgroup:0::/system.slice/docker-${id}.scope`,
      record('container', { id: 'c'.repeat(64), name: 'stopped', image: 'image' }),
      record('container', { id, name: 'db', image: 'image' }),
      ...clients.map(([pid, containerId, args]) =>
        record('client', { pid: String(pid), id: containerId, args: splitQuotedWords(args) }),
      ),
    ].join('\n'),
  );
  const owners = services.filter(({ containers }) => containers.length > 0);
  expect(unknownContainers).toEqual(owners.length === 0 ? ['db'] : []);
  return owners.map(({ name }) => name).join();
}

it.for([
  'docker run -d --name db image',
  '/usr/bin/docker run --name=db --detach image',
  'docker run --name db --detach=true image',
  'docker run --name db --detach=1 image',
  'docker run --name db -d=True image',
  'docker run --name db -itd image',
  'docker run --name db -dit image',
  'docker run -dp 80:80 --name db image',
  'docker run -dp80:80 --name db image',
  'docker run -dP --name db image',
  'docker run -da stdout --name db image',
  'docker run -eX=1 -de=Y=2 --name db image',
  'docker run -d --rm --init --read-only --name db image',
  'docker run -d --net host --name db image',
  'docker run -d -e "A=b c; d" --health-cmd "curl -f x || exit 1" --name db image',
  'docker run -d --entrypoint "" --name db image',
  'docker run -d --label --name --memory-swap -1 --name db image',
  'docker run -d --name other --name db image --name third',
  'docker run -d --name db -- image',
  'docker run -d --name db $OPTIONS $IMAGE --name other',
  'docker run $A ${B} -d $C --name db image',
  'docker run -d $OPTIONS --name db im${SUFFIX}',
  'docker run -d $OPTIONS --name db ${IMAGE}',
  'docker run -d $OPTIONS --name db $IMAGE serve',
  `/bin/sh -c 'docker run -d \${OPTIONS:-} "$@" --name db im$(cat suffix)'`,
  'docker -H ${SOCKET} start db',
  `/bin/su core -c 'docker run -d --name db image'`,
  `/bin/su - docker --command='docker run -d --name db image'`,
  '/sbin/runuser -u core -- docker run -d --name db image',
  '/usr/bin/sudo -u docker docker start db',
  '/usr/bin/sg docker -c "docker start db"',
  '/usr/bin/flock /run/lock/docker docker start db',
  '/opt/retry --message "starting db" --group=docker 3 docker start db',
  '/opt/tool -c "docker start db"',
  '/bin/sh /opt/retry.sh docker start db',
  '/usr/bin/nvidia-docker start db',
  'docker container run -d --name db image',
  'docker -D --log-level debug --config run -lwarn run -d --name db image',
  'docker -H unix:///var/run/docker.sock run -d --name db image',
  'docker --host=tcp://127.0.0.1:2375 --context default run -d --name db image',
  'docker start db',
  '/bin/bash -euo pipefail -c "DOCKER_HOST=ssh://w2 docker ps; docker start db"',
  'docker container start -ai other --detach-keys ctrl-x db',
  '/usr/bin/sudo -u core env A=1 timeout 5 flock /run/lock docker start db',
  '/usr/bin/sudo -E docker start db',
  '/usr/bin/env -i sh -c "docker start db"',
  `/bin/sh -c 'docker rm -f db; A=1 docker run -e "B=c; d" --name "db" -d image >/dev/null'`,
  `/bin/bash -ec -- 'if ! docker start db; then exit 1; fi'`,
  `/bin/sh -c 'id=$(docker run -d $(cat options) --name db image)'`,
  String.raw`/bin/sh -c 'docker run -d \\\n --name db image'`,
])('attributes the container to the unit with `%s`', (a) => {
  expect(findOwner({ a })).toBe('a.service');
});

it.for([
  'docker run -d image',
  'docker run -d --name db2 image',
  'docker run -d image --name db',
  'docker run -d -- image --name db',
  'docker run -d - --name db',
  '/usr/bin/env DOCKER_HOST=ssh://w2 sh -c "docker start db"',
  'docker run -d $IMAGE --name db',
  'docker run -d $IMAGE --name db serve',
  'docker run -d --label --name db image',
  'docker run -d -e "A=b --name db" image',
  'docker run -d --name ${NAME} image',
  'docker run --name db image -d',
  'docker run --name db -e -d image',
  'docker run --name db -ad image',
  'docker run --name db -d --detach=false image',
  'docker run -d --name other image docker start db',
  'docker create --name db image',
  'docker start --detach-keys db other',
  'docker exec other docker start db',
  'docker wait db',
  'docker -H tcp://w2:2375 start db',
  'docker --host unix:///var/run/early-docker.sock start db',
  'docker -c remote start db',
  'docker --context=remote start db',
  '/usr/bin/env DOCKER_HOST=tcp://w2:2375 docker start db',
  '/bin/sh -c "export DOCKER_HOST=ssh://w2; docker start db"',
  '/usr/bin/timeout 5 ssh w2 docker start db',
  '/usr/bin/ssh -c aes128-ctr w2 "docker start db"',
  '/bin/su core -c "ssh w2 docker start db"',
  '/usr/bin/fleetctl ssh web docker start db',
  '/usr/bin/sudo docker exec other docker start db',
  'docker run -d $IMAGE --name db other:${TAG}',
  '/bin/sh -c "echo docker start db"',
  '/bin/sh -c "true # ; docker start db"',
  '/opt/dockerize start db',
])('attributes nothing to the unit with `%s`', (a) => {
  expect(findOwner({ a })).toBe('');
});

it.for<[string, FakeNode, string]>([
  [
    'is attached to it',
    { clients: [[10, id, '-H unix:///run/docker.sock run image']] },
    'a.service',
  ],
  [
    'is attached, although another unit names it',
    { a: 'docker start db', clients: [[20, id, 'start -ai db']] },
    'b.service',
  ],
  [
    'names it in a client whose memory is unreadable',
    { clients: [[10, '', 'run --name=db image']] },
    'a.service',
  ],
  [
    'names it while a client is attached to another',
    { a: 'docker start db', clients: [[20, nodeId, 'run --name db image']] },
    'a.service',
  ],
  [
    'names it while another unit waits for it',
    { a: 'docker start db', clients: [[20, id, 'wait db']] },
    'a.service',
  ],
  ['shares its name with another unit', { a: 'docker start db', b: 'docker start db' }, ''],
  [
    'names it while a user is attached to it',
    { a: 'docker start db', clients: [[40, id, 'start -a db']] },
    '',
  ],
  [
    'uses another Docker daemon',
    { a: 'docker start db', environment: ['DOCKER_HOST=tcp://w2:2375', 'A=1'] },
    '',
  ],
])('decides the owner if a unit %s', ([, node, owner]) => {
  expect(findOwner(node)).toBe(owner);
});

it.for([
  ['', 'ExecStart', '/usr/bin/docker run -d --name db image', 1],
  ['', 'ExecStartPre', '/bin/sh -c docker rm db; docker run -d --name db image', 1],
  ['A=1', 'ExecStartPost', '/usr/bin/docker start db', 1],
  ['A=1 DOCKER_HOST=ssh://w2', 'ExecStart', '/usr/bin/docker start db', 0],
  ['', 'ExecStart', '/usr/bin/docker run -d image --name db', 0],
] as const)(
  'uses the output of systemctl if D-Bus gives no commands (%#)',
  ([environment, key, command, ownerCount]) => {
    const { services } = parseInventory(
      [
        'ExecStartPre={ path=/bin/true ; argv[]=/bin/true ; ignore_errors=no ; pid=0 }',
        `${key}={ path=/bin/x ; argv[]=${command} ; ignore_errors=no ; pid=0 }`,
        `Environment=${environment}\nId=a.service\nActiveState=active\n`,
        `30/cgroup:0::/system.slice/docker-${id}.scope`,
        `container {"id":"${id}","name":"db","image":"image"}`,
      ].join('\n'),
    );

    expect(services).toHaveLength(ownerCount);
  },
);

it('lists the running services that have a process or a container', () => {
  const unit = (name: string, state: string, cgroup = `/system.slice/${name}`) =>
    `Id=${name}\nInvocationID=i-${name}\nActiveState=${state}\nControlGroup=${cgroup}\n\n`;
  const unnamedId = 'd'.repeat(64);

  const inventory = parseInventory(
    [
      unit('a', 'activating'),
      unit('ab', 'reloading'),
      unit('stopping', 'deactivating'),
      unit('exited', 'active', ''),
      unit('empty', 'active', '/system.slice/a/b'),
      unit('detached', 'active', ''),
      'unit {"name":"detached","environment":[],"commands":[["true"],["docker","start","db"]]}\n',
      `1/cgroup:1:name=systemd:/docker/${nodeId}/init.scope\n`,
      '10/cgroup:0::/system.slice/a/child\n11/cgroup:0::/system.slice/ab\n',
      '12/cgroup:0::/system.slice/stopping\n',
      `30/cgroup:1:name=systemd:/docker/${nodeId}/docker/${id}\n31/cgroup:0::/docker/${unnamedId}\n`,
      `container {"id":"${id}","name":"db","image":"image"}\n`,
    ].join(''),
  );

  expect(inventory).toEqual({
    services: [
      { name: 'a', invocation: 'i-a', cgroup: '/system.slice/a', containers: [] },
      { name: 'ab', invocation: 'i-ab', cgroup: '/system.slice/ab', containers: [] },
      { name: 'detached', invocation: 'i-detached', cgroup: '', containers: [{ id, name: 'db' }] },
    ],
    unknownContainers: ['d'.repeat(12)],
  });
});
