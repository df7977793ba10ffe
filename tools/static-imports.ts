import type { Plugin } from 'rolldown';
import { Visitor } from 'rolldown/utils';

/**
 * Turns `import()` into static imports. The page is one file, so it loads nothing later anyway. The bundler would otherwise wrap each such
 * module and its dependencies in an initializer, which makes the page 10 KB larger.
 */
export const staticImports: Plugin = {
  name: 'static-imports',
  transform: {
    filter: { id: /\/src\/.*\.ts$/, code: 'import(' },
    handler(code) {
      const imports: { readonly start: number; readonly end: number; readonly path: string }[] = [];
      new Visitor({
        ImportExpression: ({ start, end, source }) => void imports.push({ start, end, path: code.slice(source.start, source.end) }),
      }).visit(this.parse(code, { lang: 'ts' }));
      return imports.reduceRight(
        (rest, { start, end, path }, index) =>
          `${rest.slice(0, start)}Promise.resolve(module$${index})${rest.slice(end)}\nimport * as module$${index} from ${path};`,
        code,
      );
    },
  },
};
