import { expect, it } from 'vitest';
import { grpcStatus } from '../src/index.js';

it('numbers the status codes from 0 to 16 without gaps', () => {
  expect(Object.values(grpcStatus)).toEqual(Array.from({ length: 17 }, (_, code) => code));
});
