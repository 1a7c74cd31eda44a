// Tests which containers a reset removes, on a fake node.
import { expect, it } from 'vitest';
import { ContainerApplication } from '../../../src/nodes/docker/application.js';
import { testPlan } from '../../support/plan.js';

/** Stops a unit with these commands, and returns the IDs of the removed containers. */
async function stopUnit(commands: readonly string[], record = ''): Promise<readonly string[]> {
  const lines = commands.map((command) => `ExecStart={ argv[]=${command} ; ignore_errors=no }`);
  const unit = ['Id=app.service', 'ActiveState=active', ...lines].join('\n');
  const removedIds: string[] = [];
  const respond = ([, , script = '', , ...args]: readonly string[]): string => {
    if (script.includes('systemctl show')) return `${unit}\n\n${record}`;
    if (script.includes('container inspect')) return 'db01 /app img:1\nff02 /other base';
    if (script.includes('docker rm')) removedIds.push(...args);
    return '';
  };
  const exec = (args: readonly string[]) =>
    Promise.resolve({ code: 0, stdout: respond(args), stderr: '' });
  await new ContainerApplication({ plan: testPlan().nodes[0]!, exec }, []).stop();
  return removedIds;
}

it.each<[string[], string[]]>([
  [['docker run --name app img --name other -v'], ['db01']],
  [['docker run --name=app img --rm -v'], ['db01']],
  [['docker run $OPTIONS --name app img'], ['db01']],
  [
    ['docker run -d --name app img', 'docker run -d --name other base', 'true'],
    ['db01', 'ff02'],
  ],
  [['docker run img --name other -v'], []],
  [['docker run $IMAGE --name other serve'], []],
  [['docker -H tcp://elsewhere run --name app img'], []],
  [['docker start -a app'], []],
  [['docker run --name db img'], []],
])('for a unit that runs %j, removes the containers %j', async (commands, ids) => {
  expect(await stopUnit(commands)).toEqual(ids);
});

it('finds a name after an argument with a space', async () => {
  const argv = ['docker', 'run', '-e', 'A=b c', '--name', 'app', 'img'];
  const record = JSON.stringify({ name: 'app.service', environment: [], commands: [argv] });

  expect(await stopUnit([argv.join(' ')], `unit ${record}`)).toEqual(['db01']);
});
