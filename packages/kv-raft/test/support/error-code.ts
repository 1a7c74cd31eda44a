/** Returns the code of the error that `run` throws, or 'no error'. */
export function thrownErrorCode(run: () => unknown): string {
  try {
    run();
    return 'no error';
  } catch (error) {
    return (error as { readonly code?: string }).code ?? String(error);
  }
}
