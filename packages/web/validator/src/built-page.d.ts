// Types for dist/built-page.js, which tools/build/bundle-page.js builds from src/page.
export const page: {
  /** The self-contained page, which loads no other resources. */
  readonly html: string;
  /** The Content-Security-Policy source that allows the page's inline script. */
  readonly scriptSource: string;
  /** The Content-Security-Policy source that allows the page's inline style. */
  readonly styleSource: string;
};
