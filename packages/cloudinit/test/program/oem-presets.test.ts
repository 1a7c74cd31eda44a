// Tests the data source flags and the -oem presets that set them. These tests must only parse flags
// and never send a request, because the presets contain real metadata addresses.
import { expect, it } from 'vitest';
import { readCommandLine } from '../../src/program/flags.js';

function parseSources(...args: readonly string[]): unknown {
  const commandLine = readCommandLine(args);
  return commandLine.kind === 'run'
    ? commandLine.arguments.sources.map(({ flag, value }) => `${flag}=${value}`)
    : commandLine.text;
}

it.each([
  [
    'ec2-compat',
    ['from-configdrive=/media/configdrive', 'from-ec2-metadata=http://169.254.169.254/'],
  ],
  ['gce', ['from-gce-metadata=http://metadata.google.internal/']],
  ['azure', ['from-waagent=/var/lib/waagent']],
  ['cloudsigma', ['from-cloudsigma-metadata=true']],
  ['packet', ['from-packet-metadata=https://metadata.packet.net/']],
])('expands -oem=%s to %j', (name, sources) => {
  expect(parseSources(`-oem=${name}`)).toEqual(sources);
});

it("lets a preset override the user's value for the same flag", () => {
  expect(parseSources('-oem=azure', '-from-waagent=/mine', '-from-file=/f')).toEqual([
    'from-file=/f',
    'from-waagent=/var/lib/waagent',
  ]);
});

it('treats -from-metadata-service as -from-ec2-metadata with the default address', () => {
  expect(parseSources('-from-metadata-service')).toEqual([
    'from-ec2-metadata=http://169.254.169.254/',
  ]);
  expect(parseSources('-from-metadata-service=false', '-from-file=/f')).toEqual(['from-file=/f']);
});
