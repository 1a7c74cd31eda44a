import { expect, it } from 'vitest';
import { splitCommands, splitTokens } from '../../src/runners/shell-script.js';

it.each([
  ['go test \\\n  -run "A|B" 2>&1 | tee log', 'go test -run "A|B" | tee log'],
  ['out=$(go test)&&echo a\\ b>>log', 'out=$ go test && echo a\\ b >> log'],
  ["echo it's", 'echo it s'],
])('splits %j into words and operators', (text, tokens) => {
  expect(splitTokens(text).join(' ')).toBe(tokens);
});

it('splits commands at operators, but not inside quotes', () => {
  expect(splitCommands('echo "a; jest" || tsc\nmocha')).toEqual([
    ['echo', '"a; jest"'],
    ['tsc'],
    ['mocha'],
  ]);
});
