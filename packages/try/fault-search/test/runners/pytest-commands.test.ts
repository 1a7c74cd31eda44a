import { expect, it } from 'vitest';
import { pythonRunners } from '../../src/runners/python/runners.js';

it.each([
  ['pytest', 'pytest'],
  ['.venv/bin/py.test -k a', 'pytest'],
  ['pytest-3', 'pytest'],
  ['python3.12 -X dev -Werror -m pytest', 'pytest'],
  ['uv run --frozen pytest', 'pytest'],
  ['poetry run python -m unittest', 'unittest'],
  ['/usr/bin/python3 -uB -munittest discover', 'unittest'],
  ['uv run --with pytest tox', undefined],
  ['uv run', undefined],
  ['python2 -m unittest', undefined],
  ['python3 script.py -m unittest', undefined],
  ['python3 -c -m unittest', undefined],
  ['python3 -m coverage run -m pytest', undefined],
  ['python3 -m', undefined],
])('maps the command `%s` to the runner %s', (command, name) => {
  const context = { cwd: '/', env: {} };
  const runner = pythonRunners.find((candidate) =>
    candidate.recognizes(command.split(' '), context),
  );
  expect(runner?.name).toBe(name);
});
