namespace KvStore.Transfer;

/// <summary>Shows the progress of a long operation.</summary>
internal interface IProgressLine
{
    /// <summary>Whether it is time for a new text. Asking first saves formatting one for each key.</summary>
    bool IsDue { get; }

    void Show(string text);
}
