import { defaultServerConditions } from 'vite';

export default {
  root: import.meta.dirname,
  ssr: { resolve: { conditions: ['@corral/source', ...defaultServerConditions] } },
  test: { include: ['*.story.ts'], testTimeout: 120_000, hookTimeout: 120_000 },
};
