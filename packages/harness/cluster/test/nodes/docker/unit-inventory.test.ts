// Tests to which unit `parseInventory` attributes a container.
import { expect, it } from 'vitest';
import { parseInventory } from '../../../src/nodes/docker/unit-faults/inventory.js';

const id = 'a'.repeat(64);

it.for([
  ['/opt/script', `client 10 ${id} docker -H unix:///run/docker.sock run image`, 'a.service'],
  ['/opt/script', 'client 10  docker run --name=db image', 'a.service'],
  ['docker run -d --name db image', '', 'a.service'],
  ['docker start db', `client 20 ${id} docker start -a db`, 'b.service'],
  ['docker run -d image', '', undefined],
  ['docker run image --name db', '', undefined],
  ['docker wait db', `client 10 ${id} docker wait db`, undefined],
] as const)('finds the owner with `%s` (%#)', ([command, client, owner]) => {
  const { services, unknownContainers } = parseInventory(`Id=a.service
ActiveState=active
ControlGroup=/system.slice/a.service
ExecStart={ argv[]=${command} ; ignore_errors=no }

Id=b.service
ActiveState=active
ControlGroup=/system.slice/b.service

10/cgroup:0::/system.slice/a.service
20/cgroup:0::/system.slice/b.service
30/cgroup:0::/system.slice/docker-${id}.scope
container ${id} /db
${client}`);

  expect(services.find(({ containers }) => containers.length > 0)?.name).toBe(owner);
  expect(unknownContainers).toEqual(owner === undefined ? ['db'] : []);
});
