// Types for dist/built-page.js, which tools/bundle-page.js builds from src/page.
export const page: {
  /** The self-contained page, which loads no other resources. */
  readonly html: string;
  /** The Content-Security-Policy sources that allow the page's inline script and style. */
  readonly scriptSource: string;
  readonly styleSource: string;
};
