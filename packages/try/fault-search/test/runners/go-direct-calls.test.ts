// Tests how the direct calls of `Reconcile` in a Go test file are rewritten.
import { expect, it } from 'vitest';
import { removeParallelism, wrapCalls } from '../../src/runners/go/direct-calls.js';

it.each([
  ['_, err := «r.Reconcile»(ctx, req)'],
  ['return «(&R{Client: c, Name: "a)"}).Reconcile»(ctx, req)'],
  ['Expect(«s.all[i].Reconcile»(ctx, req)).To(Equal(«newR(1).Reconcile»(ctx, req)))'],
  ['f()\n«newR().\n\tWith(c). // a comment\n\tReconcile»(\nctx, req)'],
  ['// r.Reconcile(ctx)\nBy("r.Reconcile(ctx)"); r.ReconcileAll(ctx)\nfunc (r R) Reconcile() {}'],
])('wraps only the marked calls, and adds no line: %j', (marked) => {
  expect(wrapCalls(marked.replace(/[«»]/g, ''))).toBe(
    marked.replaceAll('«', 'corralReconcile(').replaceAll('»', ')'),
  );
});

it("removes only the statements that call a test's Parallel", () => {
  const kept = '// t.Parallel()\nplan.Parallel()\nif x := s.t.Parallel(); x {}';

  expect(removeParallelism(`func(t *testing.T) {\n\tt.Parallel()\n${kept}`)).toBe(
    `func(t *testing.T) {\n\t_ = t.Parallel\n${kept}`,
  );
});
