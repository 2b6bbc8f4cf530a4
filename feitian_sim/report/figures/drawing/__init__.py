"""What all figures are built from: panels that record their data, the time axis, units and the style."""
