// Unit files have a size limit, and any content within the limit is parsed in a single pass.
import { expect, it } from 'vitest';
import { loadUnit } from '../../src/files/load.js';
import { checkUnitText } from '../../src/options/check-text.js';
import { parseEnvironmentFile } from '../../src/options/command-line.js';
import { ignoredOptionWarnings } from '../../src/options/known-options.js';
import { createTestNode } from '../test-node.js';

const service = '[Service]\nExecStart=/bin/true\n';

it.each(['a.service', 'a.service.d/10.conf'])('rejects %s if it exceeds 4 MiB', async (name) => {
  await using node = createTestNode();
  node.writeFile('etc/systemd/system/a.service', service);
  node.writeFile(`etc/systemd/system/${name}`, `${service}#`.padEnd(4 * 1024 * 1024 + 1, 'x'));

  expect(() => loadUnit(node.path, 'a.service')).toThrow(
    `/etc/systemd/system/${name}: larger than the limit of 4 MiB`,
  );
});

it('loads a drop-in with 200,000 entries without overflowing the call stack', async () => {
  await using node = createTestNode();
  node.writeFile('etc/systemd/system/a.service', service);
  const names = `[Unit]\nAfter=${'a '.repeat(200_000)}\n`;
  node.writeFile(
    'etc/systemd/system/a.service.d/10.conf',
    `${names}[Service]\n${'Nice=x\n'.repeat(200_000)}`,
  );

  const loaded = loadUnit(node.path, 'a.service');

  const unit = loaded.kind === 'loaded' ? loaded.unit : undefined;
  expect(unit?.list('Service', 'Nice')).toHaveLength(200_000);
  expect(unit && ignoredOptionWarnings(unit)).toHaveLength(200_000);
  expect(checkUnitText('a.service', names, false)).toHaveLength(20);
});

it('parses an environment file with long runs of spaces and quotes', () => {
  const quotes = '"'.repeat(1_000_000);
  const text = `a${' '.repeat(1_000_000)}b\nA=x${quotes}\nB = "c d" \n`;

  expect(parseEnvironmentFile(text)).toEqual([
    ['A', `x${quotes}`],
    ['B', 'c d'],
  ]);
});
