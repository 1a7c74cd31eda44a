export default {
  root: import.meta.dirname,
  test: {
    include: ['*.story.ts'],
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // Let Node load the built packages, as it does from node_modules. Vite would transform each module.
    server: { deps: { external: [/\/dist\//] } },
  },
};
