// Tests which responses of a URL count as a change.
import { expect, it } from 'vitest';
import { UsualResponses } from '../../src/service/usual-responses.js';

/** A number is a status, and a text is the path of a redirect. */
function findChange(before: readonly (number | string)[], after: number | string) {
  const toResponse = (value: number | string) =>
    typeof value === 'number' ? { status: value } : { status: 302, redirectPath: value };
  const usual = new UsualResponses();
  for (const value of before) usual.add(toResponse(value));
  return usual.findChange(toResponse(after));
}

it.for([
  [[200], 204],
  [['/login'], '/login'],
  [[200, '/login'], '/login'],
  [['/s/abc/login', '/s/xyz/login'], '/s/foo/login'],
  [['/s/3fa9/login'], '/s/77c0/login'],
  [['/s/qWeRt/login'], '/s/zXcVb/login'],
  [['/s/qwertz/login'], '/s/yxcvbn/login'],
  [['/s/qwerty'], '/s/q3erty'],
  [['/q3erty'], '/qwerty'],
  [['/t/a/b', '/t/a'], '/t/a/b/c'],
] as const)('after %j, accepts %j', ([before, after]) => {
  expect(findChange(before, after)).toBeUndefined();
});

it.for([
  [[200], '/install', 'status 302 to /install, instead of status 200'],
  [['/login'], 200, 'status 200, instead of status 302 to /login'],
  [['/login'], '/install', 'status 302 to /install, instead of status 302 to /login'],
  [['/s/abc/login', '/s/xyz/login'], '/s/foo/error', 'to /s/foo/error, instead of'],
  [['/login'], '/setup', 'to /setup, instead of'],
  [['/welcome'], '/install', 'to /install, instead of'],
  [['/v1'], '/install', 'to /install, instead of'],
] as const)('after %j, notices %j', ([before, after, text]) => {
  expect(findChange(before, after)).toContain(text);
});
