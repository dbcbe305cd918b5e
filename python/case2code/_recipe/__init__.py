"""The parts of ``case2code.recipe``. Most of them take seconds to import."""
