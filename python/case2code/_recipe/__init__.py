"""The parts of ``python -m case2code.recipe``.

``trial`` trains, scores and compares models. ``on_data`` and ``on_variants`` give it lessons and exams.
Only ``learner``, ``network``, ``training`` and ``attempts`` need PyTorch.
"""
