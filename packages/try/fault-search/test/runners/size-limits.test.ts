// Tests that Corral refuses to read files above their size limits. The oversized files are sparse,
// so they use no disk space.
import { existsSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readAccepted } from '../../src/findings/accepted.js';
import { takeReport } from '../../src/runners/ginkgo/report.js';
import { findNycPreloads } from '../../src/runners/javascript/coverage-tools.js';
import { openChannel } from '../../src/runners/javascript/events.js';
import { findPackage } from '../../src/runners/javascript/package-managers.js';
import { readClassFiles } from '../../src/runners/maven/class-file.js';
import { takeReports } from '../../src/runners/maven/report.js';
import { templateRunner } from '../../src/runners/template.js';
import { createRunnerContext } from './runner-context.js';

function createOversizeFile(path: string, limitMiB: number): string {
  writeFileSync(path, '');
  truncateSync(path, limitMiB * 2 ** 20 + 1);
  return path;
}

it.each<[string, number, (directory: string, path: string) => unknown]>([
  ['corral-try.json', 16, (_, path) => readAccepted(path)],
  ['package.json', 64, (directory) => findPackage(directory)],
  ['.nycrc', 64, (directory) => findNycPreloads(['nyc'], directory)],
  ['A.class', 64, (directory) => readClassFiles(directory)],
  ['TEST-A-run.xml', 256, (directory) => takeReports(directory, 'run')],
  ['ginkgo.json', 256, (_, path) => takeReport(path)],
])('refuses to read the file %s when it is larger than %i MiB', (name, limitMiB, read) => {
  const { cwd } = createRunnerContext({});
  const path = createOversizeFile(join(cwd, name), limitMiB);

  expect(() => read(cwd, path)).toThrow(`${path}: larger than the limit of ${limitMiB} MiB`);
});

it("deletes a Surefire report from the user's project even when it is too large to read", () => {
  const { cwd } = createRunnerContext({});
  const path = createOversizeFile(join(cwd, 'TEST-A-run.xml'), 256);

  expect(() => takeReports(cwd, 'run')).toThrow('limit');
  expect(existsSync(path)).toBe(false);
});

it("refuses to read a plug-in's event file when it is larger than 256 MiB", () => {
  const channel = openChannel(createRunnerContext({}));
  createOversizeFile(
    (JSON.parse(channel.env['CORRAL_TEST_REQUEST']!) as { path: string }).path,
    256,
  );

  expect(() => channel.events()).toThrow('larger than the limit of 256 MiB');
});

it.each([
  ['yes a | head -c 16777217', /--list command .* larger than the limit of 16 MiB/],
  ['seq 100001', /--list command .* more than the limit of 100,000 tests/],
])('rejects the --list command `%s`, which prints too much', async (command, error) => {
  const listing = templateRunner(command).list(['true'], createRunnerContext({}));

  await expect(listing.then(({ length }) => length)).rejects.toThrow(error);
});
