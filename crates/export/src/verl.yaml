# Settings for verl, written by `case2code export`. They add to verl's own, and its command line can change each.
hydra:
  searchpath: [pkg://verl.trainer.config]
defaults: [ppo_trainer, _self_]

data:
  train_files: $TRAIN
  val_files: $VALIDATION
  max_prompt_length: 4096
  max_response_length: 8192 # for all turns, with the results of the tools
  filter_overlong_prompts: true # otherwise a long prompt ends the training
  train_batch_size: $BATCH # verl needs at least one whole batch, also after it has left out long prompts

algorithm:
  adv_estimator: grpo

actor_rollout_ref:
  actor:
    ppo_mini_batch_size: $MINI_BATCH
    use_dynamic_bsz: true
    ppo_max_token_len_per_gpu: 12288
  rollout:
    name: vllm
    n: 8
    multi_turn:
      enable: true
      tool_config_path: $TOOLS
      format: hermes # the model's form of tool calls
      max_tool_response_length: 32768 # verl's default cuts results to 256 characters
      max_parallel_calls: 64 # verl's default runs only the first call of a turn
      max_assistant_turns: 64

reward:
  custom_reward_function:
    path: pkg://case2code.verl_reward
    name: compute_score

trainer:
  project_name: case2code
  experiment_name: $NAME
  # verl resumes from what it finds here. So each export and each model has a folder of its own.
  default_local_dir: checkpoints/${trainer.experiment_name}/${actor_rollout_ref.model.path}
  total_epochs: 1 # verl's default is 30
  save_freq: 50 # steps; it also saves after the last one. verl's default saves no model
  max_actor_ckpt_to_keep: 2
  val_before_train: $VALIDATES
  test_freq: $TEST_FREQ
