// The `etcd` shim must be able to read every config file that etcd accepts. Otherwise it cannot put
// that server behind the fault proxy.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { readEtcdSettings } from '../../src/protocols/etcd/shim/settings.js';
import { createTempHome } from '../temp-home.js';

const home = createTempHome(afterAll);
const text = 'name: one\ndata-dir: data\n';
const bothSettings = { name: 'one', 'data-dir': 'data' };

it.each([
  ['UTF-16', Buffer.from(`\uFEFF${text}`, 'utf16le'), bothSettings],
  ['CR line endings', text.replaceAll('\n', '\r'), bothSettings],
  ['a second document', `${text}---\nname: two\n`, bothSettings],
  ['no content', '', {}],
  ['only a comment', '# defaults\n', {}],
  ['only a document marker', '---\n', {}],
])('overrides a setting in an etcd config file with %s', (_, content, expected) => {
  writeFileSync(join(home, 'etcd.yml'), content);
  const [copy, overrides] = [
    join(home, 'copy.yml'),
    { 'listen-client-urls': 'http://127.0.0.1:1' },
  ];

  readEtcdSettings({ args: ['--config-file=etcd.yml'], variables: {}, cwd: home }).with(
    overrides,
    copy,
  );

  expect(parse(readFileSync(copy, 'utf8'))).toEqual({ ...expected, ...overrides });
});
