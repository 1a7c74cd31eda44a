import { expect, it } from 'vitest';
import { toGoCommand } from '../../src/runners/go-commands/gotestsum.js';

it.each([
  ['gotestsum', 'go test ./...'],
  ['gotestsum -f dots --no-color ./a', 'go test ./a'],
  ['gotestsum --junitfile=a.xml --rerun-fails -- -race ./a', 'go test -race ./a'],
  ['bin/gotestsum-v1.12.0 --packages ./a -- -short -args -x', 'go test -short ./a -args -x'],
  ['go run gotest.tools/gotestsum@latest --format pkgname', 'go test ./...'],
  ['go tool gotestsum --raw-command -- ./test.sh', './test.sh'],
  ['gotestsum tool slowest', ''],
  ['go run ./gotestsum', ''],
])('translates `%s` to `%s`', (line, expected) => {
  expect(toGoCommand(line.split(' '), {}).join(' ')).toBe(expected);
});

it('tests the packages in TEST_DIRECTORY', () => {
  expect(toGoCommand(['gotestsum'], { TEST_DIRECTORY: './a' })).toEqual(['go', 'test', './a']);
});
