"""Makes an untrained model that is small enough to train on the CPU."""

from tokenizers import Tokenizer, decoders, models, pre_tokenizers, trainers
from transformers import LlamaConfig, LlamaForCausalLM, PreTrainedTokenizerFast
from trl.chat_template_utils import qwen3_chat_template

CHAT_TEMPLATE = (
    "{% for m in messages %}{{ m.role }}<pad>{{ m.content }}<|im_end|>{% endfor %}"
    "{% if add_generation_prompt %}assistant<pad>{% endif %}"
)


def make_tiny_model(folder, texts, with_tools=False):
    """TRL parses tool calls only for chat templates that it knows."""
    tokenizer = Tokenizer(models.BPE())
    tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
    tokenizer.decoder = decoders.ByteLevel()
    alphabet, special = pre_tokenizers.ByteLevel.alphabet(), ["<|im_end|>", "<pad>", "<|im_start|>"]
    trainer = trainers.BpeTrainer(vocab_size=1000, special_tokens=special, initial_alphabet=alphabet)
    tokenizer.train_from_iterator(texts, trainer)
    template = qwen3_chat_template if with_tools else CHAT_TEMPLATE
    PreTrainedTokenizerFast(
        tokenizer_object=tokenizer, eos_token="<|im_end|>", pad_token="<pad>", chat_template=template
    ).save_pretrained(folder)
    sizes = {"hidden_size": 32, "intermediate_size": 64, "num_hidden_layers": 1, "num_attention_heads": 2}
    LlamaForCausalLM(LlamaConfig(vocab_size=1000, max_position_embeddings=8192, **sizes)).save_pretrained(folder)
