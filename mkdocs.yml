# `./dev docs` builds the manual as a site. The navigation comes from the index, docs/README.md.
site_name: Conclave
site_dir: build/site
strict: true
use_directory_urls: false
theme:
  name: material
  font: false  # the theme would load its fonts from another host
  features: [navigation.tabs, navigation.top]
extra_css: [site.css]
extra:
  generator: false
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true, toc_depth: 3}
hooks:
  - tools/manual/site_hooks.py
