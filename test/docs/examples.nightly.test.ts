import { linuxTest } from '../helpers/linux.ts';
import { documents } from './documents.ts';
import { testExamples } from './examples.ts';

// These need other tools, and have test files of their own.
const others = ['docs/integrations.md', 'docs/fleet/README.md'];
for (const document of documents.filter((name) => !others.includes(name))) testExamples(linuxTest, document, [{ name: 'jq' }]);
