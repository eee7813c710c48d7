package manual

// style is the style sheet of all pages. Policy contains its digest.
const style = `
:root { color-scheme: light dark; }
body { margin: 0 auto; max-width: 50rem; padding: 0 1rem 4rem; font: 1rem/1.6 system-ui, sans-serif; }
header { display: flex; justify-content: space-between; align-items: center; padding: 1rem 0; border-bottom: 1px solid #8884; }
header a { font-weight: 600; text-decoration: none; color: inherit; }
nav { margin-top: 1rem; font-size: .875rem; }
h1, h2, h3 { line-height: 1.25; margin: 2rem 0 .75rem; }
h1 { font-size: 1.8rem; }
h2 { font-size: 1.35rem; }
h3 { font-size: 1.1rem; }
code, pre { font: .875rem/1.5 ui-monospace, monospace; }
code { background: #8882; border-radius: 3px; padding: .1em .3em; overflow-wrap: anywhere; }
pre { background: #8882; border-radius: 6px; padding: .8rem 1rem; overflow-x: auto; }
pre code { background: none; padding: 0; overflow-wrap: normal; }
table { border-collapse: collapse; display: block; overflow-x: auto; }
th, td { border-bottom: 1px solid #8884; padding: .4rem .8rem .4rem 0; text-align: left; vertical-align: top; }
img { max-width: 100%; border: 1px solid #8884; border-radius: 6px; }
input { font: inherit; padding: .25rem .5rem; }
`
