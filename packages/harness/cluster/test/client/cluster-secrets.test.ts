// Tests that every way in which a secret reaches a node makes it known to the redactor.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Redactor } from '@corral/kit';
import { expect, it } from 'vitest';
import { addSpecSecrets } from '../../src/client/cluster-secrets.js';
import { translateProject } from '../../src/client/compose/translate.js';
import type { ClusterSpec } from '../../src/model/plan/cluster-plan.js';
import { createTempDir } from '../support/temp-dir.js';

function listVisible(spec: Partial<ClusterSpec>, words: string): readonly string[] {
  const defaults = { name: 'x', central: 1, workers: 1, ignoreUnknown: false, cloudConfigs: {} };
  const redactor = addSpecSecrets(new Redactor(), { ...defaults, ...spec });
  return words.split(' ').filter((word) => redactor.redact(word) === word);
}

it('knows the variables, commands, secrets and configs of a Compose project', () => {
  const dir = createTempDir();
  writeFileSync(join(dir, 'a'), 'made-up-4\n');
  writeFileSync(join(dir, 'b'), 'password = made-up-6\ntable = orders-1\n');
  const service = {
    environment: { URL: 'amqp://me:made-up-1@mq', PGPASSWORD: 'timescale', MODE: 'release-1' },
    command: ['server', '--requirepass', 'made-up-2'],
    healthcheck: { test: ['CMD-SHELL', 'mysqladmin ping -pmade-up-3'] },
    secrets: [{ source: 'file' }, { source: 'inline' }],
    configs: [{ source: 'app' }],
  };
  const { workers, mount } = translateProject(
    {
      name: 'app',
      services: { timescale: service },
      secrets: { file: { file: join(dir, 'a') }, inline: { content: 'made-up-5' } },
      configs: { app: { file: join(dir, 'b') } },
    },
    new Map(),
  );
  const secrets = 'made-up-1 made-up-2 made-up-3 made-up-4 made-up-5 made-up-6';

  expect(
    listVisible(
      { mount, composeProject: { files: [], layout: 3, warnings: [], workers } },
      `${secrets} timescale release-1 orders-1`,
    ),
  ).toEqual(['timescale', 'release-1', 'orders-1']);
});

it('knows the settings, units and encoded files of a cloud-config', () => {
  const config = {
    write_files: [{ path: '/etc/app.env', encoding: 'b64', content: btoa('API_KEY=made-up-1') }],
    coreos: {
      fleet: { etcd_password: 'made-up-2' },
      units: [
        { name: 'a.service', content: '[Service]\nEnvironment=MYSQL_PWD=made-up-3 A=mode-1' },
      ],
    },
  };
  const worker = { file: 'a.yaml', text: `#cloud-config\n${JSON.stringify(config)}` };

  expect(listVisible({ cloudConfigs: { worker } }, 'made-up-1 made-up-2 made-up-3 mode-1')).toEqual(
    ['mode-1'],
  );
});

it('knows the secrets in a mounted directory, and takes none from source code', () => {
  const dir = createTempDir();
  writeFileSync(join(dir, 'db_password'), 'made-up-1\n');
  writeFileSync(join(dir, 'app.env'), 'DBPASS=made-up-2\n');
  writeFileSync(join(dir, 'app.py'), 'password = request.form\n');

  expect(listVisible({ mount: [`${dir}:/etc/app`] }, 'made-up-1 made-up-2 request.form')).toEqual([
    'request.form',
  ]);
});
