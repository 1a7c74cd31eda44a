// Realistic fleet unit files, with a fake program in place of the container engine. Each one must
// either run unmodified, or be rejected with a line number and a reason.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fakeNode } from '../test-node.js';

const fixturesDir = join(import.meta.dirname, 'files');

function nodeWithFixtureUnits() {
  const node = fakeNode();
  for (const name of readdirSync(fixturesDir))
    node.writeUnit(name, readFileSync(join(fixturesDir, name), 'utf8'));
  node.writeFile('etc/environment', 'COREOS_PUBLIC_IPV4=10.0.0.1\nPORT=80\n');
  return node;
}

it('runs a containerized web server with its sidekick, and stops them together', async () => {
  await using node = nodeWithFixtureUnits();
  const shortLivedCommands = ['kill web-1', 'rm web-1', 'pull example/web:1.4.2', 'stop web-1'];
  const runCommand = 'run --name web-1 -p 10.0.0.1:80:80 example/web:1.4.2';
  const start = node.processes.start.bind(node.processes);
  node.processes.start = (request) => {
    const started = start(request);
    // The fake container commands exit immediately, except for `run`.
    if (shortLivedCommands.includes(request.words.join(' ')))
      node.processes.exitLatest({ code: 0 });
    return started;
  };
  node.processes.exitOnStart('/usr/bin/etcdctl', {});

  expect(await node.supervisor.start('web-discovery@1.service')).toBe('done');
  const script = node.processes.events.at(-1);
  await node.supervisor.stop('web@1.service');

  expect(node.processes.events).toEqual([
    'start /opt/bin/image kill web-1',
    'start /opt/bin/image rm web-1',
    'start /opt/bin/image pull example/web:1.4.2',
    `start /opt/bin/image ${runCommand}`,
    script,
    'start /usr/bin/etcdctl rm /services/web/1',
    'SIGTERM /bin/sh',
    'start /opt/bin/image stop web-1',
  ]);
  expect(script).toMatch(/^start \/bin\/sh -c +while true; do +etcdctl set \/services\/web\/1 /);
  expect(script).toContain('"{"host": "n1.example", "port": $PORT}" --ttl 60;');
  const warnings = node.supervisor.units().flatMap((unit) => unit.warnings ?? []);
  expect(warnings).toEqual([]);
});

it('starts a service after its setup oneshot, and expands a variable into arguments', async () => {
  await using node = nodeWithFixtureUnits();
  for (const path of ['/bin/install', '/bin/rm', '/bin/kill']) node.processes.exitOnStart(path, {});

  expect(await node.supervisor.start('watch.service')).toBe('done');
  const main = node.processes.pidOf('/bin/etcdctl');
  await node.supervisor.stop('directories.service');

  expect(node.processes.events).toEqual([
    'start /bin/install -d /srv/site',
    'start /bin/install -d /srv/cache',
    'start /bin/etcdctl --endpoint https://127.0.0.1:2379 --ca-file /etc/ssl/the ca.pem exec-watch ' +
      '--recursive /services/web -- sh /srv/site/update.sh',
    `start /bin/kill ${main}`,
    'SIGTERM /bin/etcdctl',
    'start /bin/rm -r -f /srv/site /srv/cache',
  ]);
});

it('skips a unit that runs Docker, and reports the line and the reason', async () => {
  await using node = nodeWithFixtureUnits();

  expect(await node.supervisor.start('registry.service')).toBe('skipped');
  expect(node.reasonOf('registry.service')).toBe(
    'it runs /usr/bin/docker, but process nodes have no container engine; ' +
      'use --runtime docker (/etc/systemd/system/registry.service:6)',
  );
  expect(node.processes.events).toEqual([]);
});
