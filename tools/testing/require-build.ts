// Setup file for the tests that need the build. If build-before-tests.ts could not update it, they fail
// instead of testing the previous build.
import { inject } from 'vitest';

declare module 'vitest' {
  interface ProvidedContext {
    buildFailure: string | undefined;
  }
}

const failure = inject('buildFailure') ?? '';
if (failure !== '') throw new Error(failure);
