// Tests the command line of the validator in a container.
import { expect, it } from 'vitest';
import { readConfig } from '../src/config.js';

it('listens on all interfaces and port 8088 by default', () => {
  expect(readConfig([])).toEqual({ host: '0.0.0.0', port: 8088, names: [] });
});

it('parses --host, --port, --allow-host and --help', () => {
  const args = ['--host=::', '--port', '80', '--allow-host', 'a.lan', '--allow-host', 'b.lan'];

  expect(readConfig(args)).toEqual({ host: '::', port: 80, names: ['a.lan', 'b.lan'] });
  expect(readConfig(['--help'])).toBeUndefined();
});

it.each([
  [['--port', '65536'], '--port 65536 is not a valid port: use a number up to 65535'],
  [['--prot', '80'], "Unknown option '--prot'"],
])('rejects the arguments %j', (args, message) => {
  expect(() => readConfig(args)).toThrow(expect.objectContaining({ code: 'E_USAGE', message }));
});
