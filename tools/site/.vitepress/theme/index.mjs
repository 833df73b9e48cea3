/** The default theme, with diagrams. Mermaid loads from the site itself, on the first page that has one. */

import { useData, withBase } from "vitepress";
import DefaultTheme from "vitepress/theme";
import { h, onMounted, ref, watchEffect } from "vue";
import "./style.css";

let loaded;
let drawnCount = 0;

async function draw(source, theme) {
  loaded ??= new Promise((onload, onerror) => {
    const src = withBase("/mermaid.min.js");
    document.head.append(Object.assign(document.createElement("script"), { src, onload, onerror }));
  });
  await loaded;
  window.mermaid.initialize({
    startOnLoad: false,
    theme,
    sequence: { width: 90, diagramMarginX: 0, mirrorActors: false },
  });
  return (await window.mermaid.render(`diagram-${drawnCount++}`, source)).svg;
}

const MermaidDiagram = {
  props: { source: String },
  setup(props) {
    const { isDark } = useData();
    const svg = ref("");
    onMounted(() =>
      watchEffect(async () => {
        svg.value = await draw(props.source, isDark.value ? "dark" : "neutral");
      }),
    );
    return () => h("div", { class: "diagram", innerHTML: svg.value });
  },
};

export default {
  extends: DefaultTheme,
  enhanceApp: ({ app }) => app.component("MermaidDiagram", MermaidDiagram),
};
