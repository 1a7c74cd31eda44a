// Tests that the user's commands find the same programs as in the user's shell, even under npx.
import { expect, it } from 'vitest';
import { withUsersPath } from '../../src/context/users-path.js';

const own = '/home/me/bin:/usr/bin:/bin';
const ofNpm = [
  '/home/me/.npm/_npx/8ee7a2d8ee1ab4ba/node_modules/.bin',
  '/home/me/app/node_modules/.bin',
  '/node_modules/.bin',
  '/usr/lib/node_modules/npm/node_modules/@npmcli/run-script/lib/node-gyp-bin',
];
const PATH = [...ofNpm, own].join(':');

it('removes the directories that npm prepends to PATH', () => {
  const environment = { PATH, npm_config_user_agent: 'npm/11.0.0', HOME: '/home/me' };
  expect(withUsersPath(environment)).toEqual({ ...environment, PATH: own });
});

it('leaves PATH unchanged outside npm', () => {
  expect(withUsersPath({ PATH })).toEqual({ PATH });
});
