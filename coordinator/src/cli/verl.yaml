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
  train_batch_size: 64

algorithm:
  adv_estimator: grpo

actor_rollout_ref:
  actor:
    ppo_mini_batch_size: 32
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
  val_before_train: $VALIDATES
