// Tests that the user's commands find the same programs as in the user's shell, even under npx.
import { expect, it } from 'vitest';
import { withUserPath } from '../../src/machine/user-path.js';

const userPath = '/home/me/bin:/usr/bin:/bin';
const npmDirs = [
  '/home/me/.npm/_npx/8ee7a2d8ee1ab4ba/node_modules/.bin',
  '/home/me/app/node_modules/.bin',
  '/node_modules/.bin',
  '/usr/lib/node_modules/npm/node_modules/@npmcli/run-script/lib/node-gyp-bin',
];
const PATH = [...npmDirs, userPath].join(':');

it('removes the directories that npm prepends to PATH', () => {
  const environment = { PATH, npm_config_user_agent: 'npm/11.0.0', HOME: '/home/me' };
  expect(withUserPath(environment)).toEqual({ ...environment, PATH: userPath });
});

it('leaves PATH unchanged outside npm', () => {
  expect(withUserPath({ PATH })).toEqual({ PATH });
});
